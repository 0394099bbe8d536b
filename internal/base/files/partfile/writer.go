// Package partfile writes one part of an output: it buffers the bytes, counts them and computes their checksum. The
// output provides the file, and publishes it.
package partfile

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"sync"

	"golang.org/x/sys/unix"

	"fletch/fault"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/plan"
)

// BufferBytes is the size of a Writer's buffer.
const BufferBytes = 256 << 10

// buffers has those of committed parts. An output with many directories has many parts that are far smaller.
var buffers = sync.Pool{New: func() any { return bufio.NewWriterSize(nil, BufferBytes) }}

// File receives the bytes of a Writer.
type File interface {
	io.Writer
	Name() string
	Sync() error
	Close() error
	// Remove removes the closed file. Removing it twice is not an error.
	Remove() error
}

// Writer writes one part of an attempt. The caller must call Commit or Discard. Only one goroutine may use it at a time.
type Writer struct {
	File File
	buf  *bufio.Writer // writes to flushed, so that the checksum covers exactly what the file received
	part plan.Part     // Bytes and CRC32C describe what the file received

	Number int // in a publish.DirectoryParts
	closed bool
}

// NewWriter returns a writer for a part of a publish.StoreOutput. Name is the part's name, and partition its partition, as in plan.Part.
func NewWriter(file File, name string, partition int) *Writer {
	w := &Writer{File: file, part: plan.Part{Name: name, Partition: partition}}
	w.buf = buffers.Get().(*bufio.Writer)
	w.buf.Reset((*checksumWriter)(w))
	return w
}

// SetContext makes Write and Commit stop waiting for a store when ctx ends. Call it before the first Write. It has no effect on a disk.
func (w *Writer) SetContext(ctx context.Context) {
	if f, ok := w.File.(interface{ SetContext(context.Context) }); ok {
		f.SetContext(ctx)
	}
}

// checksumWriter is the Writer below its buffer.
type checksumWriter Writer

func (w *checksumWriter) Write(p []byte) (int, error) {
	n, err := w.File.Write(p)
	if n < len(p) && err == nil {
		err = io.ErrShortWrite
	}
	w.part.CRC32C = crc32.Update(w.part.CRC32C, localfs.Castagnoli, p[:n])
	w.part.Bytes += int64(n)
	return n, err
}

// Write adds bytes. After an error, every further Write and Commit returns that error.
func (w *Writer) Write(p []byte) (int, error) {
	n, err := w.buf.Write(p)
	return n, w.wrap(err)
}

// Size returns how many bytes were written.
func (w *Writer) Size() int64 { return w.part.Bytes + int64(w.buf.Buffered()) }

// AddRows adds to the number of records in the part, for the manifest.
func (w *Writer) AddRows(n int64) { w.part.Rows += n }

// Commit makes the part durable. If it fails, it removes the part: a second fsync could succeed without the data. A committed part never
// changes, so publishing only has to link it. A crash before that leaves a file that no result names, and that goes with the staging directory.
func (w *Writer) Commit() (plan.Part, error) {
	if w.closed {
		return plan.Part{}, w.wrap(errors.New("it was already committed or discarded"))
	}
	err := w.buf.Flush()
	if err == nil {
		w.buf.Reset(nil)
		buffers.Put(w.buf)
		w.buf = bufio.NewWriterSize((*checksumWriter)(w), 1) // a task keeps the writers of all its parts
		err = w.File.Sync()
	}
	w.closed = true
	if err = errors.Join(err, w.File.Close()); err != nil {
		return plan.Part{}, errors.Join(w.wrap(err), w.File.Remove())
	}
	return w.part, nil
}

// Discard removes the part, whether it was committed or not.
func (w *Writer) Discard() error {
	var err error
	if !w.closed {
		w.closed = true
		err = w.File.Close()
	}
	return w.wrap(errors.Join(err, w.File.Remove()))
}

func (w *Writer) wrap(err error) error {
	if err == nil {
		return nil
	}
	if localfs.IsFull(err) {
		return fault.Permanentf("%w", localfs.ExplainFull(err))
	}
	if errors.Is(err, unix.EFBIG) {
		return fault.Permanentf("write the output: a file would be larger than the file system or ulimit -f allows: write smaller ones, with sink.FileSize: %w", err)
	}
	return localfs.OfMachine(fmt.Errorf("write output part %s: %w", w.part.Name, err))
}

// Name returns the name of an attempt's part until it is published.
func Name(attempt string, partition int) string { return fmt.Sprintf("%s.%05d", attempt, partition) }
