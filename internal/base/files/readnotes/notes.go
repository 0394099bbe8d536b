// Package readnotes carries observations about an input file from the code that reads its bytes to the task that uses
// its records. They travel in a context, so the formats in between need not know them.
//
// Notes holds facts whose meaning depends on the job, and CountBytes measures progress.
package readnotes

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"fletch/internal/base/plan"
)

// maxUnread limits the columns that are noted for each file.
const maxUnread = 8

// Notes collects what readers notice about a task's files, but only the task can judge. It is safe for concurrent use.
type Notes struct {
	// WantsUnread asks the readers to call NoteUnread. It must not change while they read.
	WantsUnread bool

	mu      sync.Mutex
	unread  map[string][]string
	unended []Unended
}

// Unended is a text file whose last line had no line end when it was read.
type Unended struct {
	File plan.FileRange
	End  int64 // the file's size at that time
}

type notesKey struct{}

// WithNotes returns a context whose notes go to n.
func WithNotes(ctx context.Context, n *Notes) context.Context {
	return context.WithValue(ctx, notesKey{}, n)
}

// WantsUnread reports whether a reader should look for columns that the record type lacks.
func WantsUnread(ctx context.Context) bool {
	n, ok := ctx.Value(notesKey{}).(*Notes)
	return ok && n.WantsUnread
}

// NoteUnread notes columns of a file that the record type lacks. Nested ones are named with dots.
func NoteUnread(ctx context.Context, file string, columns []string) {
	n, ok := ctx.Value(notesKey{}).(*Notes)
	if !ok {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.unread == nil {
		n.unread = map[string][]string{}
	}
	for _, column := range columns {
		if known := n.unread[file]; len(known) < maxUnread && !slices.Contains(known, column) {
			n.unread[file] = append(known, column)
		}
	}
}

// NoteUnended notes a file whose last line may be incomplete.
func NoteUnended(ctx context.Context, file Unended) {
	if n, ok := ctx.Value(notesKey{}).(*Notes); ok {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.unended = append(n.unended, file)
	}
}

// Unread returns the first few columns that NoteUnread has got for each file.
func (n *Notes) Unread() map[string][]string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return maps.Clone(n.unread)
}

// Unended returns the files that NoteUnended has got.
func (n *Notes) Unended() []Unended {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.unended)
}

type counterKey struct{}

// CountBytes returns a context with which provider.OpenRange adds what is read from its files to bytes. That shows how
// far a task is in a compressed file, whatever its format. Files of blocks are not counted.
func CountBytes(ctx context.Context, bytes *atomic.Int64) context.Context {
	return context.WithValue(ctx, counterKey{}, bytes)
}

// ByteCounter returns the counter of a context, or nil.
func ByteCounter(ctx context.Context) *atomic.Int64 {
	bytes, _ := ctx.Value(counterKey{}).(*atomic.Int64)
	return bytes
}
