package tablesink

import (
	"bytes"
	"math"
	"unicode/utf8"

	"fletch/format/internal/table"
	"fletch/format/internal/tablescan"
)

// Statistics describe the values of a column in one file.
type Statistics struct {
	Nulls int64 `json:"nulls,omitzero"`
	// NaNs is nil unless the values are floats and were counted.
	NaNs *int64 `json:"nans,omitzero"`
	// Min and Max are both nil if there is a NaN, or if the column's Detail allows no bounds.
	Min table.Value `json:"min,omitzero"`
	Max table.Value `json:"max,omitzero"`
	// Whole says that the bounds of strings or bytes were not shortened.
	Whole bool `json:"whole,omitzero"`
}

// Detail says which bounds a column gets. It is their greatest length, in characters for strings and in bytes for
// binary columns. The bounds of other types are never shortened.
type Detail int

// The details that have names.
const (
	NoBounds    Detail = 0
	ShortBounds Detail = 64
	FullBounds  Detail = math.MaxInt32 // or none, if one would exceed tablescan.MaxExactBytes
)

// statistics returns File.Columns, after the encoder is closed.
func (w *fileWriter) statistics() map[string]Statistics {
	d, all := w.out.staging.Definition, map[string]Statistics{}
	for _, c := range d.Columns() {
		detail, described := d.Described[c.Key]
		if !described || c.Kind == table.Null || c.Kind == table.Variant {
			continue
		}
		exact := tablescan.Statistics{Nulls: w.Rows}
		if l, written := w.out.binding.leaves[c.Field]; written {
			exact = w.encoder.Statistics(l.Column)
			exact.Min, exact.Max = l.value(exact.Min), l.value(exact.Max)
		}
		all[c.Key] = detail.statistics(c.Kind, exact)
	}
	return all
}

func (d Detail) statistics(kind table.Kind, exact tablescan.Statistics) Statistics {
	s := Statistics{Nulls: exact.Nulls}
	if kind == table.Float32 || kind == table.Float64 {
		s.NaNs = new(exact.NaNs)
	}
	if d == NoBounds || exact.Min == nil {
		return s
	}
	if kind != table.String && kind != table.Binary {
		s.Min, s.Max = exact.Min, exact.Max
		return s
	}
	lower, upper := d.prefix(kind, exact.Min), d.prefix(kind, exact.Max)
	s.Whole = len(lower) == len(exact.Min) && len(upper) == len(exact.Max)
	if len(upper) < len(exact.Max) {
		upper = following(kind, upper)
	}
	if upper != nil && (s.Whole || d != FullBounds) {
		s.Min, s.Max = lower, upper
	}
	return s
}

// prefix returns a copy of as much of a value as a bound may have.
func (d Detail) prefix(kind table.Kind, v table.Value) table.Value {
	end := 0
	for n := Detail(0); n < d && end < len(v); n++ {
		next := end + 1
		for kind == table.String && next < len(v) && !utf8.RuneStart(v[next]) {
			next++
		}
		if next > tablescan.MaxExactBytes {
			break
		}
		end = next
	}
	return bytes.Clone(v[:end])
}

// following returns a value that is greater than all with a prefix, or nil. It overwrites the prefix.
func following(kind table.Kind, prefix table.Value) table.Value {
	if kind == table.Binary {
		return table.BytesAfter(prefix)
	}
	for len(prefix) > 0 {
		last, size := utf8.DecodeLastRune(prefix)
		if prefix = prefix[:len(prefix)-size]; utf8.ValidRune(last + 1) {
			return utf8.AppendRune(prefix, last+1)
		}
	}
	return nil
}
