package publish

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"fletch/fault"
	"fletch/internal/base/files/partfile"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/hookfs"
)

// failingFile has limited room, in bytes, and fails after that. It also fails in each step for which an error is set.
type failingFile struct {
	vfs.File
	room              int
	short             bool // Write accepts fewer bytes than it is given, without an error
	writeErr          error
	syncErr, closeErr error
	closed            bool
}

func (f *failingFile) Write(p []byte) (int, error) {
	if f.writeErr == nil && !f.short {
		return f.File.Write(p)
	}
	n := min(f.room, len(p))
	f.room -= n
	n, err := f.File.Write(p[:n])
	return n, errors.Join(err, f.writeErr)
}

func (f *failingFile) Sync() error { return errors.Join(f.File.Sync(), f.syncErr) }
func (f *failingFile) Close() error {
	f.closed = true
	return errors.Join(f.File.Close(), f.closeErr)
}

// withFailingFile is a file system in which the one file that a test creates fails.
type withFailingFile struct {
	vfs.OS
	file *failingFile
}

func (w withFailingFile) OpenFile(path string, flag int, perm os.FileMode) (vfs.File, error) {
	f, err := w.OS.OpenFile(path, flag, perm)
	if err != nil || flag&os.O_CREATE == 0 {
		return f, err
	}
	w.file.File = f
	return w.file, nil
}

func TestPartOnFailingDisk(t *testing.T) {
	broken := errors.New("broken disk")
	for name, c := range map[string]struct {
		file failingFile
		want error
	}{
		"full":        {failingFile{writeErr: unix.ENOSPC, room: partfile.BufferBytes + 7}, unix.ENOSPC},
		"full at end": {failingFile{writeErr: unix.EDQUOT, room: 3*partfile.BufferBytes - 1}, unix.EDQUOT},
		"too large":   {failingFile{writeErr: unix.EFBIG, room: partfile.BufferBytes + 7}, unix.EFBIG},
		"short write": {failingFile{short: true, room: partfile.BufferBytes + 7}, io.ErrShortWrite},
		"sync":        {failingFile{syncErr: broken}, broken},
		"close":       {failingFile{closeErr: broken}, broken},
	} {
		t.Run(name, func(t *testing.T) {
			o, err := newDirOutput("job-1", plan.Location{Path: filepath.Join(t.TempDir(), "out")})
			must(t, err)
			defer func() { must(t, o.Abort()) }()
			file := &c.file
			hookfs.Use(t, withFailingFile{file: file})
			w, err := o.Create("a", 0)
			must(t, err)
			var writeErr error
			for range 3 * partfile.BufferBytes / 1024 {
				if _, err := w.Write(make([]byte, 1024)); writeErr == nil {
					writeErr = err
				}
			}
			if writeErr != nil && !errors.Is(writeErr, c.want) {
				t.Errorf("Write: %v, want %v", writeErr, c.want)
			}
			_, err = w.Commit()
			if !errors.Is(err, c.want) {
				t.Errorf("Commit: %v, want %v", err, c.want)
			}
			// If the disk is full, another attempt would write to the same one.
			if full := file.writeErr != nil; full != (fault.ClassOf(err) == fault.Permanent) {
				t.Errorf("Commit: class %v of %v", fault.ClassOf(err), err)
			}
			if removed := !exists(file.Name()); !file.closed || !removed {
				t.Errorf("closed %v, removed %v", file.closed, removed)
			}
			must(t, w.Discard())
		})
	}
}

func TestPartDiscardAfterCommit(t *testing.T) {
	o := begin(t, "job-1", filepath.Join(t.TempDir(), "out"))
	w, err := o.Create("a", 0)
	must(t, err)
	p, err := w.Commit()
	must(t, err)
	must(t, w.Discard())
	must(t, w.Discard())
	if err := o.Publish([]plan.Part{p}); err == nil {
		t.Error("a discarded part was published")
	}
}
