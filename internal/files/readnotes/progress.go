package readnotes

import (
	"context"
	"sync/atomic"
)

type counterKey struct{}

// CountBytes returns a context with which storage.OpenRange adds what is read from its files to bytes. That shows how far
// a task is in a compressed file, whatever its format. Files of blocks are not counted.
func CountBytes(ctx context.Context, bytes *atomic.Int64) context.Context {
	return context.WithValue(ctx, counterKey{}, bytes)
}

// ByteCounter returns the counter of a context, or nil.
func ByteCounter(ctx context.Context) *atomic.Int64 {
	bytes, _ := ctx.Value(counterKey{}).(*atomic.Int64)
	return bytes
}
