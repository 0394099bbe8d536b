package storage

import (
	"context"

	"fletch/engine/plan"
	"fletch/fault"
	"fletch/internal/files/readnotes"
	"fletch/internal/sys/vfs"
	"fletch/storage/content"
)

// smallFile reports to package readnotes if it is a pointer, such as that of Git LFS. It looks only at what its reader
// asks for, so it costs no request.
type smallFile struct {
	File
	ctx  context.Context //nolint:containedctx // that of OpenRange
	name string
}

// watched returns the file of a range, as a smallFile if it may be a pointer.
func watched(ctx context.Context, f File, r plan.FileRange) File {
	if f.Size() > content.MaxPointerBytes || r.Blocks { // see counted; these readers refuse a pointer themselves
		return f
	}
	return smallFile{f, ctx, r.Path}
}

func (f smallFile) ReadAt(p []byte, at int64) (int, error) {
	n, err := f.File.ReadAt(p, at)
	if int64(n) == f.Size() {
		readnotes.ReportDoubt(f.ctx, content.PointerError(f.name, p[:n]))
	}
	return n, err
}

// refusePointer returns an error if an open file is a pointer.
func refusePointer(name string, f File) error {
	if f.Size() > content.MaxPointerBytes {
		return nil
	}
	text := make([]byte, f.Size())
	n, _ := f.ReadAt(text, 0) //nolint:errcheck // the caller has another error for the file
	return fault.WithClass(fault.Permanent, content.PointerError(name, text[:n]))
}

// refuseAnnexLink returns an error if a missing file is a symbolic link of git-annex.
func refuseAnnexLink(path string) error {
	target, _ := vfs.Readlink(path) //nolint:errcheck // then it is no link
	return fault.WithClass(fault.Permanent, content.PointerError(path, []byte(target)))
}
