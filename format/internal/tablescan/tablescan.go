// Package tablescan is the interface through which packages table and tablesink use the reader and the writer of package parquetio.
// It is separate, so that parquetio exports nothing for tables, and a job that reads only Parquet files does not link them.
package tablescan

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/format/internal/input"
	"fletch/format/internal/parquet"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/where"
)

// Spec says what to read of each file.
type Spec struct {
	Records    *arrow.Schema
	Conditions where.Tree
	// Project returns the schema by which a file is read, in place of its own. It must not change the footer, and may be called from any goroutine.
	Project func(in plan.FileRange, f *parquet.Footer) (*parquet.Node, error)
}

// Scanner reads by one Spec. Tasks may share it.
type Scanner interface {
	// Open returns a reader that leaves out deleted rows. deleted may be nil, and may return nil.
	Open(env Env, split plan.Split, deleted func(plan.FileRange) Deleted) Reader
	// Bind finds the columns of the records and the conditions in the schema of a table. If only a type does not fit, it returns both results.
	Bind(root *parquet.Node) (Binding, error)
}

// Env is what a reader needs from its task. The functions are like those of engine.Task.
type Env struct {
	Context context.Context
	Task    interface {
		input.Memory
		Alive()
	}
	Start  input.Start[[]byte]
	Share  func() int64
	Warn   func(text string)
	Reject func(file string, offset int64, record []byte, why error) (quarantined bool, err error)
	// Dictionaries says that columns of strings may be dictionary arrays.
	Dictionaries bool
}

// Reader returns the records of a split. Each batch comes from one file.
type Reader interface {
	engine.Reader
	exec.Measured
	exec.Placed
	exec.Restricted
	// Range returns the range from which the last batch has come.
	Range() plan.FileRange
}

// Deleted is the set of a file's deleted rows.
type Deleted interface {
	// Live appends to dst those of the numbers 0 to n-1 for which the row first plus that number is not deleted.
	Live(dst []uint32, first int64, n int) []uint32
	// Count returns how many of the rows from one to before another are deleted.
	Count(from, to int64) int64
}

// Binding is a Spec that is bound to the schema of a table. Columns are numbered as in that schema.
type Binding struct {
	Used   []int // the columns that are read
	Tested []int // those of the conditions
	// MayMatch reports whether rows with these bounds may match the conditions. It compares exactly as the reader does. It is not safe for
	// concurrent use.
	MayMatch func(bounds func(column int) Bounds) bool
}

// Bounds is what is known of a column's values in some rows. The zero value says nothing.
type Bounds struct {
	// Min and Max enclose all values but NaN, encoded as in parquet.Statistics. They count only if neither is nil.
	Min, Max []byte
	NoNulls  bool
	AllNull  bool
	// MayHave reports whether a row may have an integer, a string or bytes, encoded like Min. It may be nil.
	MayHave func(value []byte) bool
}
