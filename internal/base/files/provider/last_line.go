package provider

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sys/unix"

	"fletch/fault"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/platform"
	"fletch/internal/base/sys/vfs"
)

// A writer gets some time to end its line or close the file. It may also be only a child process that has inherited the
// file, and is about to start its program.
const (
	writerLooks = 50
	writerPause = 20 * time.Millisecond
)

// CheckLastLine looks for evidence that the last line of a text file was incomplete. It was read up to end, and had no
// line end there, which a complete file may lack too. The result is an error if the line has grown since, or still may.
func CheckLastLine(ctx context.Context, r plan.FileRange, end int64) error {
	was, known := localfs.ParseStamp(r.Stamp)
	if !known || SchemeOf(r.Path) != "" {
		return nil
	}
	file, err := Local{}.Open(ctx, r.Path)
	if err != nil {
		return nil // a file may be moved once it has been read
	}
	defer file.Close()
	f := &listedFile{openFile: file.(*openFile), name: r.Path, size: r.Size, was: was}
	if f.check(f.Size(), localfs.StampOf(f.opened)) != nil {
		return nil // another file has taken its name
	}
	vfs.Revalidate(f.File)
	for look := 0; look < writerLooks && ctx.Err() == nil; look++ {
		writing := hasWriter(f.openFile) // first, in case the writer ends the line and closes the file right now
		var next [1]byte
		n, _ := f.ReadAt(next[:], end) //nolint:errcheck // usually io.EOF
		if n > 0 && next[0] != '\n' && next[0] != '\r' {
			return fault.WithClass(fault.User, fmt.Errorf("%s was read while its last line was incomplete: "+
				"run the job again once nothing writes to the file", r.Path))
		}
		if n > 0 || !writing {
			return nil
		}
		time.Sleep(writerPause)
	}
	return fault.WithClass(fault.User, fmt.Errorf("%s is still open for writing and has no final newline, so its last "+
		"line may be incomplete: run the job again once the writer has ended the line or closed the file", r.Path))
}

// hasWriter reports whether a process is known to have a file open for writing. The copy of a pipe on standard input is
// complete, but this process has it open so.
func hasWriter(f *openFile) bool {
	file, ok := f.File.(interface{ Fd() uintptr })
	if !ok {
		return false
	}
	flags, err := unix.FcntlInt(file.Fd(), unix.F_GETFL, 0)
	return err == nil && flags&unix.O_ACCMODE == unix.O_RDONLY && platform.HasWriter(file.Fd())
}
