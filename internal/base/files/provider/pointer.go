package provider

import (
	"context"
	"sync/atomic"

	"fletch/fault"
	"fletch/internal/base/files/content"
	"fletch/internal/base/files/readnotes"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

// watchedFile tells package readnotes how many bytes are read, and refuses a pointer, such as that of Git LFS. That
// costs no request if the reader asks for all of a small file.
type watchedFile struct {
	File
	name  string
	bytes *atomic.Int64 // may be nil
}

// watched returns the file of a range, as a watchedFile if there may be anything to tell. The readers of blocks use
// further methods of a store's files, and refuse a pointer themselves.
func watched(ctx context.Context, f File, r plan.FileRange) File {
	bytes := readnotes.ByteCounter(ctx)
	if r.Blocks || bytes == nil && f.Size() > content.MaxPointerBytes {
		return f
	}
	return watchedFile{f, r.Path, bytes}
}

func (f watchedFile) ReadAt(p []byte, at int64) (int, error) {
	n, err := f.File.ReadAt(p, at)
	if f.bytes != nil {
		f.bytes.Add(int64(n))
	}
	var refusal error
	if int64(n) == f.Size() {
		refusal = fault.WithClass(fault.Permanent, content.PointerError(f.name, p[:n]))
	} else if at == 0 {
		refusal = refusePointer(f.name, f.File)
	}
	if refusal != nil {
		return 0, refusal
	}
	return n, err
}

// refusePointer returns an error if an open file is a pointer.
func refusePointer(name string, f File) error {
	if f.Size() > content.MaxPointerBytes {
		return nil
	}
	text := make([]byte, f.Size())
	n, _ := f.ReadAt(text, 0) //nolint:errcheck // the caller meets the error again
	return fault.WithClass(fault.Permanent, content.PointerError(name, text[:n]))
}

// RefuseAnnexLink returns an error if a missing file is a symbolic link of git-annex.
func RefuseAnnexLink(path string) error {
	target, _ := vfs.Readlink(path) //nolint:errcheck // then it is no link
	return fault.WithClass(fault.Permanent, content.PointerError(path, []byte(target)))
}
