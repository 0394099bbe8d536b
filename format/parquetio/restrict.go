package parquetio

import (
	"math"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/format/internal/cast"
	"fletch/internal/base/plan/where"
)

// Restrict implements exec.Restricted.
func (r *reader) Restrict(p exec.Pushdown) { r.pushdown = p }

// restrict adds the filter for a restriction, if the file has a column whose keys are the values of the field. Numbers are tested before the
// first condition that may have to read long strings or call a function.
func (s *scan) restrict(name string, r exec.Restriction) {
	i := slices.IndexFunc(s.table.fields, func(f *field) bool { return f.Name == name && s.table.keepsOrder(f) })
	if i < 0 {
		return
	}
	f := s.table.fields[i]
	stats := &statistics{ordering: orderingOf(f.node, f.Type.ID(), false), node: f.node, column: f.of}
	r.Nulls = r.Nulls || !f.Nullable // a null that the field can't hold stays, so that it is reported
	var added filter
	if r.Cutoff != nil {
		s.cutoff = &cutoff{statistics: stats, Restriction: r}
		added = s.cutoff
	} else {
		added = newJoined(stats, r)
	}
	at := slices.IndexFunc(s.filter.parts, func(part filter) bool {
		_, searches := part.(*substring)
		_, calls := part.(*function)
		return stats.kind != where.Text && (searches || calls || r.Cutoff != nil)
	})
	if at < 0 {
		at = len(s.filter.parts)
	}
	s.filter.parts = slices.Insert(s.filter.parts, at, added)
}

// keepsOrder reports whether a field has the values that its column stores, without rounding, so that both have the same order.
func (t *table) keepsOrder(f *field) bool {
	if f.kind != ofValues {
		return false
	}
	switch stored, id := storedType(f.node), f.Type.ID(); stored.Kind {
	case cast.Int, cast.Uint:
		return arrow.IsInteger(id)
	case cast.Decimal, cast.BigEndianDecimal:
		as, ok := f.Type.(*arrow.Decimal128Type)
		return ok && as.Scale >= stored.Scale || stored.Scale == 0 && arrow.IsInteger(id)
	case cast.Date:
		return id == arrow.DATE32 || id == arrow.STRUCT
	case cast.Timestamp, cast.Time:
		return id == arrow.STRUCT
	case cast.Float:
		return stored.Bits == 64 && id == arrow.FLOAT64 || stored.Bits == 32 && id == arrow.FLOAT32
	case cast.Text, cast.Binary:
		return t.columns[f.of].text
	default:
		return false
	}
}

// newJoined returns the filter for the keys of a join.
func newJoined(s *statistics, r exec.Restriction) *member {
	m := &member{statistics: s, nulls: r.Nulls, joined: r.Keys, dropped: r.Dropped}
	if s.kind == where.Text {
		m.texts.first = r.Keys.Min <= r.Keys.Max
		return m
	}
	if m.numbers = everything; r.Keys.Min > math.MinInt64 {
		m.numbers = from(r.Keys.Min)
	}
	if r.Keys.Max < math.MaxInt64 {
		m.numbers = m.numbers.and(from(r.Keys.Max + 1).not())
	}
	return m
}
