package consumed

import (
	"bytes"
	"cmp"
	"io"

	"fletch/internal/base/files/manifest"
)

// File is an open list.
type File interface {
	io.ReaderAt
	io.Closer
}

// InMemory returns a File with the given content.
func InMemory(content []byte) File { return memoryFile{bytes.NewReader(content)} }

type memoryFile struct{ *bytes.Reader }

func (memoryFile) Close() error { return nil }

// Output is what an output had at one moment.
type Output struct {
	Manifest manifest.Manifest
	// File is the list that the manifest describes. It is nil if there is none, or if it is missing. The caller closes it.
	File File
	// Occupied says that an output without a manifest has files of Fletch.
	Occupied bool
}

// List verifies and returns the output's list, or nil if it has none.
func (o Output) List() (*List, error) {
	switch d := o.Manifest.Consumed; {
	case d == nil:
		return nil, nil
	case o.File == nil:
		return nil, cmp.Or(Check(d), Damaged(d, "does not exist"))
	default:
		return Open(o.File, d)
	}
}

// Close closes the list, if there is one.
func (o Output) Close() error {
	if o.File == nil {
		return nil
	}
	return o.File.Close()
}
