// Package readcount passes a counter from an attempt to the files that its reader opens. That shows how far a task is in a compressed
// file, whatever its format.
package readcount

import (
	"context"
	"sync/atomic"
)

type key struct{}

// With returns a context with which storage.OpenRange adds what is read from its files to bytes. Files of blocks are not counted.
func With(ctx context.Context, bytes *atomic.Int64) context.Context {
	return context.WithValue(ctx, key{}, bytes)
}

// Of returns the counter of a context, or nil.
func Of(ctx context.Context) *atomic.Int64 {
	bytes, _ := ctx.Value(key{}).(*atomic.Int64)
	return bytes
}
