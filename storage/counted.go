package storage

import (
	"context"
	"sync/atomic"

	"fletch/engine/plan"
	"fletch/internal/files/readnotes"
)

type countedFile struct {
	File
	bytes *atomic.Int64
}

// counted returns the file of a range, with the counter of the context if it has one.
func counted(ctx context.Context, f File, r plan.FileRange) File {
	if bytes := readnotes.ByteCounter(ctx); bytes != nil && !r.Blocks { // the readers of blocks use further methods of a store's files
		return countedFile{f, bytes}
	}
	return f
}

func (f countedFile) ReadAt(p []byte, at int64) (int, error) {
	n, err := f.File.ReadAt(p, at)
	f.bytes.Add(int64(n))
	return n, err
}
