package shuffle

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"
)

// writeBytes is how many bytes of small frames are collected for one write.
const writeBytes = 256 << 10

// pendingFile is the file of one attempt while it is being written. Its methods run on I/O goroutines, one call at a time.
type pendingFile struct {
	files     *files
	disk      *bottleneck
	temporary string
	final     string
	placed    *os.File       // a memfd, which stays open; nil if there is to be a file with a name
	f         io.WriteCloser // nil until there is one
	w         io.Writer      // appends to f
	size      int64          // of what append has taken
}

// place directs all writes to f, which has no name.
func (d *pendingFile) place(f *os.File) {
	d.f, d.w, d.placed = f, io.NewOffsetWriter(f, 0), f
}

// append appends chunks and hands them to the operating system. The first call creates the file.
func (d *pendingFile) append(chunks [][]byte) error {
	if d.f == nil {
		f, err := d.files.create(d.temporary)
		if err != nil {
			return err
		}
		d.f, d.w = f, f
	}
	if began, size := time.Now(), d.size; d.placed == nil {
		defer func() { d.disk.wrote(d.size-size, time.Since(began), d.files.ioWait) }()
	}
	w := bufio.NewWriterSize(d.w, int(min(totalBytes(chunks), writeBytes)))
	for _, c := range chunks {
		n, err := w.Write(c)
		d.size += int64(n)
		if err != nil {
			return err
		}
	}
	return w.Flush()
}

func totalBytes(chunks [][]byte) (bytes int64) {
	for _, c := range chunks {
		bytes += int64(len(c))
	}
	return bytes
}

// commit appends the end of the file and gives the file its final name, if it has one. It does not sync: if the machine crashes, the output
// is lost like the process that would have served it, and a torn file fails verification.
func (d *pendingFile) commit(tail [][]byte) error {
	if err := d.append(tail); err != nil {
		return err
	}
	f := d.f
	d.f = closedFile{}
	if d.placed != nil {
		return d.placed.Truncate(d.size)
	}
	if err := f.Close(); err != nil {
		return fmt.Errorf("close %s: %w", d.temporary, err)
	}
	return os.Rename(d.temporary, d.final)
}

// remove closes and deletes the file, under its temporary or its final name.
func (d *pendingFile) remove() error {
	if d.f == nil {
		return nil
	}
	d.f.Close() //nolint:errcheck // its error says nothing about a file that is thrown away
	d.f = closedFile{}
	if d.placed != nil {
		d.placed.Close() //nolint:errcheck // likewise, and it may be closed already
		return nil
	}
	for _, path := range []string{d.temporary, d.final} {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// closedFile stands in for a file after commit or remove.
type closedFile struct{}

func (closedFile) Write([]byte) (int, error) { return 0, fs.ErrClosed }
func (closedFile) Close() error              { return nil }
