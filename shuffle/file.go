package shuffle

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"fletch/internal/base/data/extent"
	"fletch/internal/base/sys/machine"
	"fletch/internal/base/sys/platform"
	"fletch/internal/base/sys/vfs"
)

// File is a committed output in a file. A file with a path is open only while something is read. A file without one, a memfd, stays open. A
// File is safe for concurrent use. Its methods block.
type File struct {
	attempt string
	name    string   // for messages: the path or a description
	memfd   *os.File // nil for a file with a path
	files   *files
	reading sync.Mutex            // guards reading the index, so that concurrent readers load it once
	index   atomic.Pointer[index] // set after the first read
	damage  atomic.Pointer[error] // set when Block.Verify finds damage
}

// FileName returns the name of an attempt's committed file in Config.Dir.
func FileName(attempt string) string { return attempt + ".shuffle" }

// FileAt returns the output of an attempt at path.
func FileAt(attempt, path string) *File { return &File{attempt: attempt, name: path, files: &osFiles} }

// FileIn returns the output of an attempt in f, and owns f.
func FileIn(attempt string, f *os.File) *File {
	return &File{attempt: attempt, name: "the memory of attempt " + attempt, memfd: f, files: &osFiles}
}

// files is where outputs go. Tests replace it to inject errors.
type files struct {
	create func(path string) (io.WriteCloser, error)
	open   func(path string) (readableFile, error)
	ioWait func() time.Duration
}

type readableFile interface {
	io.ReaderAt
	io.Closer
	Stat() (fs.FileInfo, error)
}

var osFiles = files{
	create: func(path string) (io.WriteCloser, error) {
		return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	},
	open:   func(path string) (readableFile, error) { return vfs.OpenRegularOS(path) },
	ioWait: machine.IOWait,
}

// open opens the file to read at offsets.
func (f *File) open() (readableFile, error) {
	if f.memfd != nil {
		return keptOpen{f.memfd}, nil
	}
	return f.files.open(f.name)
}

// keptOpen is a file that stays open after its use.
type keptOpen struct{ *os.File }

func (keptOpen) Close() error { return nil }

// Open opens the file again, so that the caller has a separate position.
func (f *File) Open() (*os.File, error) {
	if f.memfd == nil {
		return vfs.OpenRegularOS(f.name)
	}
	raw, err := f.memfd.SyscallConn()
	if err != nil {
		return nil, err
	}
	var again *os.File
	control := raw.Control(func(fd uintptr) {
		path, _ := platform.DescriptorPath(fd) // a system with memfds has such paths
		again, err = os.Open(path)
	})
	return again, errors.Join(control, err)
}

// ReadAt fills b from offset on.
func (f *File) ReadAt(b []byte, offset int64) error {
	r, err := f.open()
	if err != nil {
		return err
	}
	defer r.Close()
	return extent.ReadFull(r, b, offset)
}

// Verify reads the whole output, and checks its index and every frame.
func (f *File) Verify(ctx context.Context) error {
	x, err := f.loadIndex()
	if err != nil {
		return err
	}
	for _, e := range x.exchanges {
		for partition := range e.partitions {
			b, err := f.Block(e.exchange, partition)
			if err == nil {
				err = b.Verify(ctx)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// Remove frees the file's bytes, even if others have it open.
func (f *File) Remove() error {
	if f.memfd != nil {
		return errors.Join(f.memfd.Truncate(0), f.memfd.Close())
	}
	if err := os.Remove(f.name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// release closes the file and keeps its bytes.
func (f *File) release() error {
	if f.memfd != nil {
		return f.memfd.Close()
	}
	return nil
}

// extents returns where a block is.
func (f *File) extents(exchange, partition int) ([]extent.Extent, error) {
	index, err := f.loadIndex()
	if err != nil {
		return nil, err
	}
	return index.partition(exchange, partition)
}

// loadIndex returns the index. The first call reads and verifies it.
func (f *File) loadIndex() (*index, error) {
	if x := f.index.Load(); x != nil {
		return x, nil
	}
	f.reading.Lock()
	defer f.reading.Unlock()
	if x := f.index.Load(); x != nil {
		return x, nil
	}
	x, err := f.readIndex()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.name, err)
	}
	if x.attempt != f.attempt {
		return nil, fmt.Errorf("%s: %w: it is attempt %q's", f.name, errIndex, x.attempt)
	}
	f.index.Store(x)
	return x, nil
}

func (f *File) readIndex() (*index, error) {
	r, err := f.open()
	if err != nil {
		return nil, err
	}
	defer r.Close()
	info, err := r.Stat()
	if err != nil {
		return nil, err
	}
	size := info.Size()
	if size < footerBytes {
		return nil, fmt.Errorf("%w: a file of %d bytes", errIndex, size)
	}
	last := make([]byte, footerBytes)
	if err := extent.ReadFull(r, last, size-footerBytes); err != nil {
		return nil, err
	}
	foot, err := parseFooter(last, size)
	if err != nil {
		return nil, err
	}
	b := make([]byte, foot.length)
	if err := extent.ReadFull(r, b, foot.offset); err != nil {
		return nil, err
	}
	return parseIndex(b, foot)
}
