package parquetio

import (
	"bytes"
	"math"

	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/format/internal/tablescan"
	"fletch/internal/base/data/zerocopy"
)

// tally collects the statistics of a column for a table's metadata. The footer's statistics don't serve: Spark answers
// min and max from that metadata, and the footer shortens strings and changes the sign of zeros.
type tally struct {
	node                       *parquet.Node
	total                      tablescan.Statistics
	negativeZero, positiveZero bool // a page whose extreme is zero has such a value
}

// add adds a page, whose statistics have the results of extremesOf.
func (t *tally) add(values *flat.Values, page parquet.Statistics) {
	if t.total.Nulls += page.Nulls; page.AllNull {
		return
	}
	switch t.node.Type {
	case parquet.Float:
		addFloats(t, zerocopy.Slice[float32](values.Fixed), page)
	case parquet.Double:
		addFloats(t, zerocopy.Slice[float64](values.Fixed), page)
	case parquet.ByteArray: // cutting strings keeps their order
		page.Min = page.Min[:min(len(page.Min), tablescan.MaxExactBytes+1)]
		page.Max = page.Max[:min(len(page.Max), tablescan.MaxExactBytes+1)]
	default:
	}
	t.total.Min, t.total.Max = extremesAmong(t.node, t.total.Min, t.total.Max, page.Min, page.Max)
}

func addFloats[E float32 | float64](t *tally, values []E, page parquet.Statistics) {
	if page.Min != nil && !isZeroFloat(page.Min) && !isZeroFloat(page.Max) {
		return
	}
	for _, v := range values {
		switch x := float64(v); {
		case math.IsNaN(x):
			t.total.NaNs++
		case x != 0:
		case math.Signbit(x):
			t.negativeZero = true
		default:
			t.positiveZero = true
		}
	}
}

// signBit is in the last byte of a stored float.
const signBit = 0x80

func isZeroFloat(stored []byte) bool {
	last := len(stored) - 1
	return stored[last]&^signBit == 0 && bytes.Count(stored[:last], []byte{0}) == last
}

func (t *tally) result() tablescan.Statistics {
	s := t.total
	switch {
	case s.NaNs > 0:
		s.Min, s.Max = nil, nil
	case t.positiveZero && !t.negativeZero && isZeroFloat(s.Min):
		s.Min[len(s.Min)-1] = 0
	case t.negativeZero && !t.positiveZero && isZeroFloat(s.Max):
		s.Max[len(s.Max)-1] = signBit
	}
	return s
}
