package spill

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/data/frame"
	"fletch/internal/base/plan"
)

const (
	// writeBytes is how much a Writer collects for one write.
	writeBytes = 256 << 10
	// maxSpares is how many buffers are kept for the next Writer. One Writer uses that many.
	maxSpares = 2
)

// errClosed means that the attempt has ended.
var errClosed = errors.New("spill file is closed")

// File is the exec.Spill of one attempt, and holds its runs. The first write creates it, and Close deletes it.
type File struct {
	c       *coro.Coroutine
	share   *budget.Share
	path    string
	create  func(path string) (file, error) // tests replace it to inject errors
	space   space
	writers map[*Writer]struct{} // those that have not ended
	spares  [][]byte             // unused buffers
	metrics plan.Metrics
	closed  bool

	// The file stays open from its creation until Close. I/O goroutines use it.
	mu struct {
		sync.Mutex
		f file
	}
}

// FileName returns the name of an attempt's file.
func FileName(attempt string) string { return attempt + ".spill" }

// New returns the file of the attempt that c runs. The memory for writing is taken from share.
func New(c *coro.Coroutine, share *budget.Share, path string) *File {
	return &File{c: c, share: share, path: path, create: createFile, writers: map[*Writer]struct{}{}}
}

type file interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
}

func createFile(path string) (file, error) {
	return os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
}

// Create begins a run of batches of one schema.
func (f *File) Create(schema *arrow.Schema) (exec.SpillWriter, error) {
	if f.closed {
		return nil, errClosed
	}
	w := &Writer{file: f, schema: schema, encoder: frame.NewEncoder(schema)}
	f.writers[w] = struct{}{}
	return w, nil
}

// Metrics returns what has been spilled so far: bytes, runs, and how long the attempt has waited for the disk.
func (f *File) Metrics() plan.Metrics { return f.metrics }

// Close drops all runs and deletes the file. It waits for writes that are under way, even if the coroutine is cancelled.
func (f *File) Close() error {
	f.closed = true
	for w := range f.writers {
		w.abandon()
	}
	for _, b := range f.spares {
		f.share.Give(int64(cap(b)))
	}
	f.spares = nil
	if f.space.end == 0 {
		return nil // nothing was written
	}
	if _, err := coro.Join(f.c, coro.Go(f.c, func() (struct{}, error) { return struct{}{}, f.remove() })); err != nil {
		return fmt.Errorf("remove spill file: %w", err)
	}
	return nil
}

// write writes b, which is a whole extent, to the file. The first call creates the file. It runs on an I/O goroutine.
func (f *File) write(b []byte, offset int64) error {
	out, err := f.make()
	if err == nil {
		_, err = out.WriteAt(b, offset)
	}
	return err
}

func (f *File) make() (file, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.mu.f != nil {
		return f.mu.f, nil
	}
	made, err := f.create(f.path)
	if err != nil {
		return nil, err
	}
	f.mu.f = made
	return made, nil
}

// opened returns the file for an I/O goroutine to read. It may be deleted by then, if nothing waits for the result any more.
func (f *File) opened() (file, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.mu.f == nil {
		return nil, errClosed
	}
	return f.mu.f, nil
}

func (f *File) remove() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.mu.f == nil {
		return nil // it could not be created
	}
	f.mu.f.Close() //nolint:errcheck // its error says nothing about a file that is thrown away
	f.mu.f = nil
	if err := os.Remove(f.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// buffer returns an empty buffer.
func (f *File) buffer() []byte {
	n := len(f.spares)
	if n == 0 {
		return nil
	}
	b := f.spares[n-1]
	f.spares = f.spares[:n-1]
	return b
}

// recycle keeps a buffer for the next Writer.
func (f *File) recycle(b []byte) {
	if len(f.spares) == maxSpares || cap(b) == 0 || cap(b) > 4*writeBytes {
		f.share.Give(int64(cap(b)))
		return
	}
	f.spares = append(f.spares, b[:0])
}

// await is coro.Await and counts how long it takes.
func await[T any](f *File, future *coro.Future[T]) (T, error) {
	start := f.c.Clock()
	defer func() { f.metrics.SpillWaitNanos += (f.c.Clock() - start).Nanoseconds() }()
	return coro.Await(f.c, future)
}
