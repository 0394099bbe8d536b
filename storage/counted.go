package storage

import (
	"context"
	"sync/atomic"

	"fletch/engine/plan"
)

type counterKey struct{}

// CountReads returns a context with which OpenRange returns files that add what is read from them to bytes. That shows how far a task is in a
// compressed file, whatever its format. Files of blocks are not counted.
func CountReads(ctx context.Context, bytes *atomic.Int64) context.Context {
	return context.WithValue(ctx, counterKey{}, bytes)
}

type countedFile struct {
	File
	bytes *atomic.Int64
}

// counted returns the file of a range, with the counter of the context if it has one.
func counted(ctx context.Context, f File, r plan.FileRange) File {
	if bytes, ok := ctx.Value(counterKey{}).(*atomic.Int64); ok && !r.Blocks { // the readers of blocks use further methods of a store's files
		return countedFile{f, bytes}
	}
	return f
}

func (f countedFile) ReadAt(p []byte, at int64) (int, error) {
	n, err := f.File.ReadAt(p, at)
	f.bytes.Add(int64(n))
	return n, err
}
