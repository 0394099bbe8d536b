package parquet

import (
	"fmt"
	"slices"
	"strings"
)

// Order is how the bounds of a column were compared.
type Order uint8

// The orders, which are the IDs of the ColumnOrder union. All others are unknown.
const (
	TypeOrder  Order = 1 // that of the column's logical type
	TotalOrder Order = 2 // of IEEE 754, for floats
)

// Trust says which statistics of a column are reliable.
type Trust struct {
	Nulls  bool
	Bounds bool
	// OldBounds is Bounds for Statistics.Old.
	OldBounds bool
}

// Trust returns which statistics of a column are reliable, judging by its type, its order and the program that wrote the file. The defects
// listed here can produce statistics that look plausible.
func (f *Footer) Trust(n *Node) Trust {
	var (
		w        = writerOf(f.CreatedBy)
		binary   = n.Type == ByteArray || n.Type == FixedLenByteArray
		float    = n.Type == Float || n.Type == Double
		unsigned = n.Logical.Kind == Integer && !n.Logical.Signed
		decimal  = n.Logical.Kind == Decimal && binary
		signed   = !binary && !unsigned // the order that the deprecated bounds have
		ordered  = len(f.Orders) == f.Columns
	)
	switch {
	case n.Type == ByteArray && (w.name == "parquet-cpp" || w.before("parquet-cpp-arrow", 11, 0)):
		// The statistics of an Arrow dictionary cover only its first batch (Arrow's GH-15042), or count no nulls (ARROW-12513).
		return Trust{}
	case n.Type == Int96, n.Logical.Kind == Float16, n.Logical.Kind == Interval, n.Logical.Kind == Unknown,
		ordered && f.Orders[n.Column] != TypeOrder && (f.Orders[n.Column] != TotalOrder || !float),
		// Several writers compare decimals of different lengths as if they were strings.
		decimal && n.Type == ByteArray,
		// Each byte of a decimal is compared as a signed number (PARQUET-1655).
		decimal && w.name == "parquet-cpp",
		// In a required column, a missing time is stored as the least number, which the bounds leave out.
		w.name == fastparquet && n.MaxDef == 0 && (n.Logical.Kind == Timestamp || n.Logical.Kind == Time),
		// Polars merges the bounds of pages incorrectly: all maxima while it used Arrow2, later these types.
		w.name == "Arrow2", w.before("Polars", 2, 2) && (float || unsigned || decimal):
		return Trust{Nulls: true}
	case !ordered, w.before("parquet-mr", 1, 10), w.before("parquet-cpp", 1, 3), w.name == "" && binary:
		// All values are compared as signed (PARQUET-686). The bounds of strings may also be garbage (PARQUET-251), and versions with that
		// defect may omit their name (PARQUET-297).
		return Trust{Nulls: true, Bounds: signed, OldBounds: signed}
	}
	return Trust{Nulls: true, Bounds: true, OldBounds: signed}
}

const fastparquet = "fastparquet-python"

// mayHaveCategoricals reports whether a chunk with a dictionary and Statistics.Old may be a categorical of fastparquet.
// Its bounds are then the first and the last category that occur, which need not be the extremes. fastparquet also
// appends to the files of other programs, and keeps their names. Those that state column orders write the newer bounds.
func (f *Footer) mayHaveCategoricals() bool {
	return writerOf(f.CreatedBy).name == fastparquet || len(f.Orders) > 0
}

// writer is the program that wrote a file.
type writer struct {
	name         string
	major, minor int // zero if they are unknown
}

// writerOf parses a text such as "parquet-mr version 1.8.1 (build 4aba4da)".
func writerOf(createdBy string) (w writer) {
	w.name, _, _ = strings.Cut(strings.TrimSpace(createdBy), " ")
	_, version, _ := strings.Cut(createdBy, " version ")
	if _, err := fmt.Sscanf(version, "%d.%d", &w.major, &w.minor); err != nil {
		return writer{name: w.name}
	}
	return w
}

// before reports whether the writer is an earlier version of a program, or an unknown one.
func (w writer) before(name string, major, minor int) bool {
	return w.name == name && slices.Compare([]int{w.major, w.minor}, []int{major, minor}) < 0
}
