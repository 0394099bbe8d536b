package storage

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"golang.org/x/sys/unix"

	"fletch/fault"
	"fletch/internal/plan"
)

const partBufferBytes = 256 << 10

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// PartFile receives the bytes of a PartWriter.
type PartFile interface {
	io.Writer
	Name() string
	Sync() error
	Close() error
	// Remove removes the closed file. Removing it twice is not an error.
	Remove() error
}

// PartWriter writes one part of an attempt. The caller must call Commit or Discard. Only one goroutine may use it at a time.
type PartWriter struct {
	file PartFile
	buf  *bufio.Writer // writes to flushed, so that the checksum covers exactly what the file received
	part plan.Part     // Bytes and CRC32C describe what the file received

	number int // in a DirectoryParts
	closed bool
}

// NewPartWriter returns a writer for a part of a StoreOutput. Name is the part's name, and partition its partition, as in plan.Part.
func NewPartWriter(file PartFile, name string, partition int) *PartWriter {
	w := &PartWriter{file: file, part: plan.Part{Name: name, Partition: partition}}
	w.buf = bufio.NewWriterSize((*checksumWriter)(w), partBufferBytes)
	return w
}

// SetContext makes Write and Commit stop waiting for a store when ctx ends. Call it before the first Write. It has no effect on a disk.
func (w *PartWriter) SetContext(ctx context.Context) {
	if f, ok := w.file.(interface{ SetContext(context.Context) }); ok {
		f.SetContext(ctx)
	}
}

// checksumWriter is the PartWriter below its buffer.
type checksumWriter PartWriter

func (w *checksumWriter) Write(p []byte) (int, error) {
	n, err := w.file.Write(p)
	if n < len(p) && err == nil {
		err = io.ErrShortWrite
	}
	w.part.CRC32C = crc32.Update(w.part.CRC32C, castagnoli, p[:n])
	w.part.Bytes += int64(n)
	return n, err
}

// Write adds bytes. After an error, every further Write and Commit returns that error.
func (w *PartWriter) Write(p []byte) (int, error) {
	n, err := w.buf.Write(p)
	return n, w.wrap(err)
}

// Size returns how many bytes were written.
func (w *PartWriter) Size() int64 { return w.part.Bytes + int64(w.buf.Buffered()) }

// AddRows adds to the number of records in the part, for the manifest.
func (w *PartWriter) AddRows(n int64) { w.part.Rows += n }

// Commit makes the part durable. If it fails, it removes the part: a second fsync could succeed without the data. A committed part never
// changes, so publishing only has to link it. A crash before that leaves a file that no result names, and that goes with the staging directory.
func (w *PartWriter) Commit() (plan.Part, error) {
	if w.closed {
		return plan.Part{}, w.wrap(errors.New("it was already committed or discarded"))
	}
	err := w.buf.Flush()
	if err == nil {
		w.buf = bufio.NewWriterSize((*checksumWriter)(w), 1) // a task keeps the writers of all its parts
		err = w.file.Sync()
	}
	w.closed = true
	if err = errors.Join(err, w.file.Close()); err != nil {
		return plan.Part{}, errors.Join(w.wrap(err), w.file.Remove())
	}
	return w.part, nil
}

// Discard removes the part, whether it was committed or not.
func (w *PartWriter) Discard() error {
	var err error
	if !w.closed {
		w.closed = true
		err = w.file.Close()
	}
	return w.wrap(errors.Join(err, w.file.Remove()))
}

func (w *PartWriter) wrap(err error) error {
	if err == nil {
		return nil
	}
	if isFull(err) {
		return fault.Permanentf("%w", explainFull(err))
	}
	if errors.Is(err, unix.EFBIG) {
		return fault.Permanentf("write the output: a file would be larger than the file system or ulimit -f allows: write smaller ones, with sink.FileSize: %w", err)
	}
	return ofMachine(fmt.Errorf("write output part %s: %w", w.part.Name, err))
}

// ofMachine marks errors from the file system of an input or output as specific to this machine. The file system may be
// read-only, stale or forbidden to the user only here.
func ofMachine(err error) error {
	if fault.ClassOf(err) != fault.Retryable {
		return err
	}
	return fault.OfMachine(err)
}

func isFull(err error) bool { return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) }

// explainFull adds the remedy to the error of an output whose disk is full.
func explainFull(err error) error {
	if isFull(err) {
		return fmt.Errorf("write the output: the disk or quota is full: free some space: %w", err)
	}
	return err
}
