package tablescan

import (
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/format/internal/cast"
	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
)

// Encoding says how records become a Parquet file. It begins as that of parquetio.Write. A table may then change all but the shape of Root.
type Encoding struct {
	Root   *parquet.Node
	Types  []cast.Type // of the values that each column has at first
	Encode []Encode    // by column

	NewWriter   func(out io.Writer) (Writer, error)
	NewShredder func() Shredder
}

// Encode adds the values in some ascending rows of an array to those of a column. If rows is nil, it adds all of them.
type Encode func(dst *flat.Values, a arrow.Array, rows []int32) error

// Writer writes one file. An error of the class fault.User is about a record.
type Writer interface {
	exec.Writer
	exec.Buffered
	exec.Spiller
	// Size returns how many bytes it has written.
	Size() int64
	// Statistics returns those of a column, after Close.
	Statistics(column int) Statistics
}

// MaxExactBytes limits the strings in Statistics. A longer one is cut to one byte more.
const MaxExactBytes = 4 << 10

// Statistics describe the values of a column in one file.
type Statistics struct {
	Nulls, NaNs int64
	// Min and Max are values of the column, encoded as in parquet.Statistics; -0.0 is less than 0.0. They are nil if
	// there is a NaN, which other engines sort above all numbers.
	Min, Max []byte
}

// Shredder encodes batches without writing them.
type Shredder interface {
	// Shred replaces the values of the columns within one field of the records.
	Shred(rec arrow.Record, field int) error
	// Column returns the values of a column, and its definition levels if it has any.
	Column(column int) (values *flat.Values, def []uint8)
}
