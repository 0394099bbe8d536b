package exec

import (
	"context"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
)

// SavedSpec names the saved results that one task uses.
type SavedSpec struct {
	Root, Name, Version string
	Schema              *arrow.Schema
	First, Last         uint64        // of the first eight bytes of the task's keys
	SegmentBytes        int           // the memory that the store may hold
	MaxAge              time.Duration // zero is no limit
	Submitted           time.Time     // the job's time, if there is a MaxAge
	Warn                func(text string)
}

// SavedStore holds the saved results of a range of keys. Its methods block, and one goroutine at a time calls them, except for Marked.
type SavedStore interface {
	// Read returns results in any order, among them all whose keys lie in a range for which wanted is true.
	Read(ctx context.Context, wanted func(first, last uint64) bool) SavedReader
	// Save stores results durably. The batch still belongs to the caller.
	Save(ctx context.Context, rec arrow.Record) error
	// Mark stores markers of a kind, and Marked returns the digests of those that exist.
	Mark(ctx context.Context, kind string, digests ...uint64) error
	Marked(ctx context.Context, kind string) ([]uint64, error)
	// Close tidies up. Nothing is lost without it, and markers still work after it.
	Close(ctx context.Context) error
}

// SavedReader yields batches of saved results, and then io.EOF. It never reuses their bytes.
type SavedReader interface {
	Next() (arrow.Record, error)
	Close()
}
