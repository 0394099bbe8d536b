package storage

import (
	"context"
	"fmt"

	"fletch/engine/plan"
	"fletch/fault"
	"fletch/internal/sys/platform"
)

// activeSeconds is how long before its listing a file must have changed to count as finished without another look.
const activeSeconds = 24 * 60 * 60

// CheckLastLine looks for evidence that the last line of a text file was incomplete. It was read up to end, and had no
// line end there, which a complete file may lack too. The result is an error if the line has grown since, and a warning
// if it still may. It is not an API.
func CheckLastLine(ctx context.Context, r plan.FileRange, end int64) (warning string, _ error) {
	was, known := parseStamp(r.Stamp)
	onDisk := known && schemeOf(r.Path) == "" && stdinOf(r.Path) == nil
	if !onDisk || was.at-was.written > activeSeconds {
		return "", nil
	}
	file, err := local{}.Open(ctx, r.Path)
	if err != nil {
		return "", nil // a file may be moved once it has been read
	}
	defer file.Close()
	f := &listedFile{openFile: file.(*openFile), name: r.Path, size: r.Size, was: was}
	if f.check(f.Size(), stampOf(f.opened)) != nil {
		return "", nil // another file has taken its name
	}
	writing := hasWriter(f.openFile) // first, in case the writer ends the line and closes the file right now
	var next [1]byte
	n, _ := f.ReadAt(next[:], end) //nolint:errcheck // usually io.EOF
	switch {
	case n > 0 && next[0] != '\n' && next[0] != '\r':
		return "", fault.WithClass(fault.User, fmt.Errorf("%s was read while its last line was incomplete: "+
			"run the job again once nothing writes to the file", r.Path))
	case n == 0 && writing:
		return fmt.Sprintf("%s is still open for writing and has no final newline, so its last record may be cut: "+
			"write such files under a name that begins with a dot, and rename them at the end", r.Path), nil
	}
	return "", nil
}

// hasWriter reports whether a process is known to have a file open for writing.
func hasWriter(f *openFile) bool {
	file, ok := f.File.(interface{ Fd() uintptr })
	return ok && platform.HasWriter(file.Fd())
}
