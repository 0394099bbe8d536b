package delta

import (
	"slices"

	"fletch/format/internal/table"
)

// integerDigits has the digits that a decimal needs before its point to replace an integer.
var integerDigits = map[table.Kind]int32{table.Int8: 10, table.Int16: 10, table.Int32: 10, table.Int64: 20}

// widens reports whether type widening allows a change.
func widens(from, to *table.Field) bool {
	if from.Type == "void" { // no file has such a column
		return true
	}
	digits, integer := integerDigits[from.Kind]
	switch to.Kind {
	case table.Int16, table.Int32, table.Int64:
		return integer && from.Kind <= to.Kind
	case table.Float64:
		return integer && from.Kind != table.Int64 || from.Kind == table.Float32
	case table.Decimal:
		return (integer || from.Kind == table.Decimal) && to.Scale >= from.Scale && to.Precision-to.Scale >= max(digits, from.Precision-from.Scale)
	case table.String: // char and varchar are stored alike
		return from.Kind == table.String
	default:
		return from.Kind == table.Date && to.Type == "timestamp_ntz"
	}
}

// readsFilesOf reports whether the files of the preceding schema keep their meaning. If the commit that changes the schema also removes files,
// a column that disappears may have been rewritten under another physical name, and not dropped.
func (s *schema) readsFilesOf(old *schema, removes bool) bool {
	same := func(a, b *table.Field) bool {
		return slices.Equal(a.Stored, b.Stored) && (a.Stored != nil || a.Name == b.Name) && (!s.ByID || a.ID == b.ID)
	}
	var keeps func(before, after []*table.Field) bool
	keeps = func(before, after []*table.Field) bool {
		return !slices.ContainsFunc(before, func(was *table.Field) (lost bool) {
			i := slices.IndexFunc(after, func(f *table.Field) bool { return same(was, f) })
			if i < 0 {
				return removes || !s.mapped
			}
			return was.Type != after[i].Type && !widens(was, after[i]) || !keeps(was.Fields, after[i].Fields)
		})
	}
	return s.ByID == old.ByID && slices.EqualFunc(old.partitions, s.partitions, same) && keeps(old.Fields, s.Fields)
}
