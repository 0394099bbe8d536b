package parquetio

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/format/internal/input"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/files/content"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// taskEnv is what a reader needs from its task.
type taskEnv struct {
	ctx       context.Context
	start     input.Start[[]byte]
	memory    *memoryAccount
	footers   *footers // may be nil
	warn      func(text string)
	warnIfAll func(topic, text string) // may be nil
	// dictionaries says that columns of strings may be dictionary arrays, which the decoders of package batch take.
	dictionaries bool
	reject       func(file string, offset int64, record []byte, why error) (quarantined bool, err error)
}

// file is an open Parquet file.
type file struct {
	*taskEnv
	in     plan.FileRange
	stored provider.File
	footer *parquet.Footer
	shared *sharedFile // nil if the task has read the footer alone
	held   int         // for the footer
	read   int64       // bytes that were read from the file

	ahead *input.Prefetcher // of its reader; nil unless the file is remote
	// refill moves the window of ahead to where the columns are.
	refill func()
	// indexes collects the indexes that prune would read, instead of reading them. It is nil at other times.
	indexes *[]input.Span
}

// openFile opens a file and reads its footer. want is that of parquet.ReadFooter.
func openFile(a *taskEnv, in plan.FileRange, want func(*parquet.Footer) []int) (*file, error) {
	stored, err := provider.OpenRange(a.ctx, in)
	if err != nil {
		return nil, err
	}
	f := &file{taskEnv: a, in: in, stored: stored}
	if err = f.shareFooter(want); err == nil && f.footer == nil {
		f.footer, err = f.readFooter(f.readNow, want, f.hold)
	}
	if err != nil {
		return nil, errors.Join(f.damaged(f.wrong(err), nil), f.close())
	}
	return f, nil
}

// tailBytes is read at once from the end of a file. Most footers are smaller.
const tailBytes = 64 << 10

// readFooter reads and decodes the footer. It may run wherever its arguments may.
func (f *file) readFooter(read func(at int64, n int) ([]byte, error), want func(*parquet.Footer) []int, hold func(int64) error) (*parquet.Footer, error) {
	size := f.in.Size // a file that has grown since is not the one that was listed
	tail, err := read(max(size-tailBytes, 0), int(min(size, tailBytes)))
	if err != nil {
		return nil, err
	}
	n, err := parquet.FooterBytes(tail[max(len(tail)-parquet.TailBytes, 0):], size)
	if err != nil {
		return nil, f.whatIs(read, err)
	}
	if err := hold(n); err != nil {
		return nil, err
	}
	if n > int64(len(tail)-parquet.TailBytes) {
		if tail, err = read(size-n-parquet.TailBytes, int(n)+parquet.TailBytes); err != nil {
			return nil, err
		}
	}
	end := len(tail) - parquet.TailBytes
	return parquet.ReadFooter(tail[end-int(n):end], size, want, hold)
}

// whatIs returns the error for a file without a footer. It names the file's format if its first bytes identify it.
func (f *file) whatIs(read func(at int64, n int) ([]byte, error), err error) error {
	head, readErr := read(0, int(min(f.in.Size, content.HeadBytes)))
	if readErr != nil {
		return readErr
	}
	if err := content.PointerError("the file", head); err != nil {
		return err
	}
	is := content.NotText(head)
	switch {
	case bytes.HasPrefix(head, []byte("PAR")), bytes.HasPrefix([]byte("PAR"), bytes.TrimRight(head, "\x00")): //nolint:gocritic // it was not written to its end, or is encrypted
		return err
	case is != "":
		return errors.New("the file is " + is)
	case content.CompressionOf(head) != content.Uncompressed:
		return errors.New("the file is compressed as a whole: decompress it; pages within a Parquet file may be compressed")
	}
	return errors.New(err.Error()) // a file of another format is not damaged
}

// hold takes memory for the footer.
func (f *file) hold(n int64) error {
	return f.memory.takeFor(&f.held, int(n), "to read the footer")
}

// fetch returns a part of the file, in borrowed memory. It may run on any goroutine.
func (f *file) fetch(at int64, n int) ([]byte, error) { return f.fetchInto(bufpool.Get(n), at) }

func (f *file) fetchInto(data []byte, at int64) ([]byte, error) {
	if got, err := f.stored.ReadAt(data, at); got < len(data) {
		if err == nil || errors.Is(err, io.EOF) {
			return nil, fault.WithClass(fault.User, errors.New("the file was truncated while the job ran: run the job again once nothing writes to it"))
		}
		return nil, &storageError{err}
	}
	return data, nil
}

// storageError is a failure of the storage, not of the file's content.
type storageError struct{ error }

func (e *storageError) Unwrap() error { return e.error }

func ofStorage(err error) bool {
	_, is := errors.AsType[*storageError](err)
	return is
}

// readNow returns a part of the file and counts it.
func (f *file) readNow(at int64, n int) ([]byte, error) {
	data, err := f.do(func() ([]byte, error) { return f.fetch(at, n) })
	f.read += int64(len(data))
	return data, err
}

// do runs a read while other tasks use the core. The read has ended when it returns.
func (f *file) do(read func() ([]byte, error)) ([]byte, error) {
	await, join := f.start(read)
	data, err := await()
	if err != nil { // the task may be cancelled while the file is being read
		_, failed := join()
		return nil, cmp.Or(context.Cause(f.ctx), failed, err)
	}
	return data, nil
}

// wrong adds the file's name to an error. The file is to blame, unless the error says otherwise.
func (f *file) wrong(err error) error {
	if err == nil {
		return nil
	}
	if !ofStorage(err) && fault.ClassOf(err) == fault.Retryable {
		err = fault.WithClass(fault.User, err)
	}
	return fmt.Errorf("%s: %w", f.in.Path, err)
}

// damaged lets the job quarantine the file if err says that it is damaged. g is the row group that has the damage, or nil for the footer.
func (f *file) damaged(err error, g *group) error {
	if !parquet.IsDamage(err) || ofStorage(err) || fault.ClassOf(err) != fault.User {
		return err
	}
	d := &exec.Damage{File: f.in.Path, AllRanges: g == nil, Err: err}
	if g != nil && g.index > 0 && g.Start > f.in.Offset {
		d.Offset, d.Stored = g.Start, g.Start
	}
	return d
}

func (f *file) close() error {
	f.memory.drop(f.held)
	f.held = 0
	return f.stored.Close()
}
