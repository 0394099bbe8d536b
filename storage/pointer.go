package storage

import (
	"context"
	"sync/atomic"

	"fletch/engine/plan"
	"fletch/fault"
	"fletch/internal/files/readnotes"
	"fletch/internal/sys/vfs"
	"fletch/storage/content"
)

// watchedFile tells package readnotes how many bytes are read, and whether the file is a pointer, such as that of Git
// LFS. It looks only at what its reader asks for, so it costs no request.
type watchedFile struct {
	File
	ctx   context.Context //nolint:containedctx // that of OpenRange
	name  string
	bytes *atomic.Int64 // may be nil
}

// watched returns the file of a range, as a watchedFile if there may be anything to tell. The readers of blocks use
// further methods of a store's files, and refuse a pointer themselves.
func watched(ctx context.Context, f File, r plan.FileRange) File {
	bytes := readnotes.ByteCounter(ctx)
	if r.Blocks || bytes == nil && f.Size() > content.MaxPointerBytes {
		return f
	}
	return watchedFile{f, ctx, r.Path, bytes}
}

func (f watchedFile) ReadAt(p []byte, at int64) (int, error) {
	n, err := f.File.ReadAt(p, at)
	if f.bytes != nil {
		f.bytes.Add(int64(n))
	}
	if int64(n) == f.Size() && n <= content.MaxPointerBytes {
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
