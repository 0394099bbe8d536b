// Package probe lets the command line use the readers of the formats without a job, and so without a Go type for the records.
//
// Each format implements the interfaces here on the unexported type that its options configure, in its file probe.go. With reaches that
// type. So the formats export nothing for it, and register nothing. Jobs use only Specimen.
package probe

import (
	"context"
	"fmt"
	"math"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/format/source"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/units"
)

// With returns a format with some of its own options, as in With[csvio.Option]() or With(csvio.NoHeader()).
func With[Option source.OptionOf[F], F any](options ...Option) *F {
	format := new(F)
	for _, option := range options {
		source.Configure(format, source.OptionOf[F](option))
	}
	return format
}

// Format is what all formats implement.
type Format interface {
	// Open returns the reader that a job uses. The caller closes it.
	Open(r *Request) (engine.Reader, error)
}

// Columnar is a format whose files describe their columns.
type Columnar interface {
	Format
	// Describe reads the metadata of a request's file. If the rows can only be counted batch by batch, it looks at no more than batches.
	Describe(r *Request, batches int) (Description, error)
}

// Snapshot is a version of a table.
type Snapshot struct {
	Description // Rows is estimated if there are delete files
	ID          string
	Files       int
	Bytes       int64
	Assumption  string // a guess on which the rows depend, or empty
	// Format reads all rows that match the options' conditions. It ignores Request.File.
	Format
}

// Description is what a file says about itself.
type Description struct {
	Columns   []*Column // optional unless the file proves that they have no nulls
	Rows      int64
	Estimated bool // Rows is
	Partial   bool // reading the columns needs the option of that name
}

// Row is a record of a CSV file, whatever its number of fields.
type Row struct {
	Fields    []string // nil if its quotes are wrong
	Line, End int      // the number of lines before it, and before the next one
}

// Value is a JSON value. Its first byte says of which kind.
type Value struct {
	Name  string // in an object
	Text  []byte
	Inner []Value // the members or elements
}

const (
	// Share is the memory by which readers size their buffers.
	Share = 64 << 20
	// MaxLine is the size of the longest record, as in a job by default.
	MaxLine = 16 << 20
	// Unended is the DamagedAt of a file that holds only the beginning of a pipe. A reader returns its whole records,
	// and then an error that wraps io.ErrUnexpectedEOF.
	Unended = math.MaxInt64
	// maxBytes is the memory that a reader may take if a file leaves it no choice.
	maxBytes = 2 << 30
)

// Request says what to read, and stands in for the task that a reader runs in. It serves one reader.
type Request struct {
	Context context.Context
	File    plan.FileRange
	Schema  *arrow.Schema // of the records
	Scalar  bool          // the records are not structs, and the schema's only column has them
	Arrays  bool          // the records of a JSON file may be arrays, so one at its beginning is a record
	// Reject is like engine.Task.Reject.
	Reject func(file string, offset int64, record []byte, why error) (quarantined bool, err error)
	// Escapes is a result, once the reader is closed: a CSV file seems to have backslash escapes, and no option says whether it does.
	Escapes bool

	held atomic.Int64
}

// Specimen returns the request for a split if the task only stands for provider.WithSpecimen, and otherwise nil. Such a
// task has nothing but its context.
func Specimen(t *engine.Task, split plan.Split, schema *arrow.Schema) *Request {
	if !provider.HasSpecimen(t.Context()) {
		return nil
	}
	refuse := func(_ string, _ int64, _ []byte, why error) (bool, error) { return false, why }
	return &Request{Context: t.Context(), File: split.Files[0], Schema: schema, Reject: refuse}
}

// Files returns the file as those of a split.
func (r *Request) Files() []plan.FileRange { return []plan.FileRange{r.File} }

// TryHold is like engine.Task.TryHold.
func (r *Request) TryHold(n int64) bool { return r.Hold(n) == nil }

// Hold is like engine.Task.Hold.
func (r *Request) Hold(n int64) error {
	if n > maxBytes || r.held.Load()+n > maxBytes {
		return fmt.Errorf("%s: a look at the file needs more than %s of memory: read it with a job", r.File.Path, units.Memory(maxBytes))
	}
	r.held.Add(n)
	return nil
}

// Drop is like engine.Task.Drop.
func (r *Request) Drop(n int64) { r.held.Add(-n) }

// Alive is like engine.Task.Alive.
func (*Request) Alive() {}

// Do is like engine.Task.Do.
func (*Request) Do(f func() error) error { return f() }

// Lazily takes the place of reading ahead: read runs only if its result is awaited.
func Lazily[B any](read func() (B, error)) (await, join func() (B, error)) {
	var awaited bool
	once := sync.OnceValues(read)
	return func() (B, error) {
			awaited = true
			return once()
		}, func() (none B, _ error) {
			if !awaited {
				return none, nil
			}
			return once()
		}
}
