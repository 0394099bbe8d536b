package exec

import (
	"context"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
)

// SavedSpec describes the saved results of one operator, and the task that uses them.
type SavedSpec struct {
	// The results are in Root/Name/Version. Root is a path or the URL of an object store.
	Root, Name, Version string
	// Outputs are those of plan.Graph.Outputs. New results are no more readable than these.
	Outputs []string
	// Schema is that of a result. It begins with the key, a string of 32 lower-case hexadecimal digits, and the
	// time.Time of the call.
	Schema *arrow.Schema
	// First and Last are the task's range of the keys' first 8 bytes, inclusive.
	First, Last uint64
	// SegmentBytes is the size that merged segments aim for, from 256 KiB to 8 MiB. A merge or a reader holds about
	// three times as much.
	SegmentBytes int
	// MaxAge is the age, at the job's time Submitted, above which the job reuses no result. Zero is no limit. A reader
	// still returns such results.
	MaxAge    time.Duration
	Submitted time.Time
	// Warn reports a damaged segment. It is called by the goroutine that uses the store or its reader.
	Warn func(text string)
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
