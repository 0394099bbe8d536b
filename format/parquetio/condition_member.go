package parquetio

import (
	"cmp"
	"math"
	"math/big"
	"slices"

	"fletch/engine/exec"
	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/keyset"
	"fletch/internal/base/data/zerocopy"
	"fletch/internal/base/plan/where"
)

// member matches the rows whose key in a column is in a set.
type member struct {
	*statistics
	numbers spans[int64]  // if the keys are numbers
	texts   spans[string] // if they are strings
	nulls   bool          // match, too

	joined  *keyset.Set // of a restriction: the keys, or the hashes of strings, have to be in it as well
	dropped *int64      // of a restriction; may be nil
	pause   int         // for how many batches a restriction is not checked
}

func newMember(s *statistics, c where.Condition) *member {
	m := &member{statistics: s, nulls: c.Match(where.Value{})}
	values := slices.DeleteFunc(slices.Clone(c.Values), func(v where.Value) bool { return v.Kind == where.Null })
	if s.kind == where.Text {
		m.texts = setOf(c.Is, values, func(v where.Value) (_, _ spans[string]) { return from(string(v.Text)), from(string(v.Text) + "\x00") })
		return m
	}
	huge := false // a value can't be told from those whose keys are the limits of an int64
	fromKey := func(key *big.Int) spans[int64] {
		if key.IsInt64() && key.Int64() > math.MinInt64 {
			return from(key.Int64())
		}
		huge = true
		return spans[int64]{first: key.Sign() < 0}
	}
	m.numbers = setOf(c.Is, values, func(v where.Value) (_, _ spans[int64]) {
		least, above := s.keysAround(v)
		return fromKey(least), fromKey(above)
	})
	if s.float && c.Is != where.NotEqual { // the only comparison that NaN matches
		m.numbers = m.numbers.and(spans[int64]{edges: []int64{-infinity, infinity + 1}})
	}
	if huge && s.digits != nil {
		m.ordering, m.numbers = s.asStrings(), spans[int64]{}
		m.texts = setOf(c.Is, values, func(v where.Value) (_, _ spans[string]) {
			least, above := s.keysAround(v)
			return from(orderedText(least)), from(orderedText(above))
		})
	}
	return m
}

// orderedText is appendOrdered for a big.Int.
func orderedText(v *big.Int) string {
	number := make([]byte, v.BitLen()/8+1)
	return string(appendOrdered(nil, new(big.Int).Mod(v, new(big.Int).Lsh(big.NewInt(1), uint(8*len(number)))).FillBytes(number)))
}

// setOf returns the keys that satisfy a comparison. around returns those that are not less than a value, and those that are greater.
func setOf[K cmp.Ordered](is where.Comparison, values []where.Value, around func(where.Value) (least, above spans[K])) spans[K] {
	sets := make([]spans[K], len(values))
	for i, v := range values {
		switch least, above := around(v); is {
		case where.Less, where.GreaterEqual:
			sets[i] = least
		case where.LessEqual, where.Greater:
			sets[i] = above
		default:
			sets[i] = least.and(above.not())
		}
	}
	if is == where.Less || is == where.LessEqual || is == where.NotEqual {
		return union(sets).not()
	}
	return union(sets)
}

// merge takes over another filter if that has the same keys. Then either of the two has to match, or both.
func (m *member) merge(f filter, either bool) bool {
	o, ok := f.(*member)
	switch {
	case !ok || o.column != m.column || o.keys.Width != m.keys.Width || m.node.Logical.Kind == parquet.UUID: // which has two forms
		return false
	case either:
		m.numbers, m.texts, m.nulls = m.numbers.or(o.numbers), m.texts.or(o.texts), m.nulls || o.nulls
	default:
		m.numbers, m.texts, m.nulls = m.numbers.and(o.numbers), m.texts.and(o.texts), m.nulls && o.nulls
	}
	return true
}

func (m *member) reads() []int { return []int{m.column} }

// restrictionPause is for how many batches a restriction is not checked after one of which it has kept nearly all rows.
const restrictionPause = 15

// idle reports whether a restriction skips the next batch.
func (m *member) idle() bool {
	paused := m.pause > 0
	m.pause -= one(paused)
	return paused
}

func (m *member) match(batches []*columnBatch, rows []uint32) (kept []uint32, err error) {
	if p := batches[m.column]; p.def == nil || !m.nulls {
		kept = m.matchValues(p, rows)
	} else {
		kept, err = matchAny(rows, 2, func(i int, rows []uint32) ([]uint32, error) {
			if i == 0 {
				return p.having(rows, false), nil
			}
			return m.matchValues(p, rows), nil
		})
	}
	if m.joined != nil && len(kept) > len(rows)-len(rows)/8 {
		m.pause = restrictionPause
	}
	return kept, err
}

// matchValues is match without the nulls.
func (m *member) matchValues(p *columnBatch, rows []uint32) []uint32 {
	var verdicts []uint8
	if p.dict != nil && !p.viewed() {
		verdicts = p.dict.verdictsOf(m, len(rows))
	}
	if verdicts != nil && len(rows) == p.rows {
		return p.rowsOf(matchAllEntries(verdicts, zerocopy.Slice[uint32](p.Fixed), rows))
	}
	rows = p.having(rows, true)
	switch {
	case verdicts != nil:
		return matchEntries(verdicts, zerocopy.Slice[uint32](p.Fixed), p.positions(rows), rows)
	case m.isText():
		return matchTexts(m, p, rows, m.textTest())
	}
	var at []uint32
	if len(rows) < p.Len() {
		at = p.positions(rows)
	}
	keys := p.converted(at, m.keys, nil)
	defer p.recycle(keys)
	return m.matchKeys(keys, rows)
}

// isText reports whether the keys are the strings of the file.
func (m *member) isText() bool { return m.keys.Width == 0 && m.keys.Convert == nil }

// textTest returns the function that tests a key which is a string.
func (m *member) textTest() func(string) bool {
	switch edges := m.texts.edges; {
	case m.joined != nil:
		return func(s string) bool { return m.joined.Has(exec.TextKey(s)) == 1 }
	case len(edges) == 2 && edges[1] == edges[0]+"\x00": // most strings differ from one value by their length
		value, unequal := edges[0], m.texts.first
		return func(s string) bool { return s == value != unequal }
	}
	return m.texts.has
}

// matchEntries keeps the rows whose dictionary entries have the verdict 1. at has the position of each row in entries.
//
//go:noinline
func matchEntries(verdicts []uint8, entries, at, rows []uint32) []uint32 {
	kept := 0
	at = at[:len(rows)]
	for i, row := range rows {
		verdict := verdicts[entries[at[i]]]
		rows[kept] = row
		kept += int(verdict)
	}
	return rows[:kept]
}

// matchAllEntries stores the positions of the entries that have the verdict 1 in a buffer. Inlined, its loop would lack registers.
//
//go:noinline
func matchAllEntries(verdicts []uint8, entries, buffer []uint32) []uint32 {
	i, kept := parquet.SelectEntries(buffer, entries, verdicts)
	for ; i < len(entries); i++ {
		buffer[kept] = uint32(i)
		kept += int(verdicts[entries[i]])
	}
	return buffer[:kept]
}

// matchKeys keeps the rows whose keys are in the set. There is a key for each row.
func (m *member) matchKeys(keys *flat.Values, rows []uint32) []uint32 {
	switch keys.Width {
	case 4:
		return matchNumbers(m, zerocopy.Slice[int32](keys.Fixed), rows)
	case 8:
		return matchNumbers(m, zerocopy.Slice[int64](keys.Fixed), rows)
	}
	kept, test := 0, m.textTest()
	for i, row := range rows {
		rows[kept] = row
		kept += one(test(textAt(keys, i)))
	}
	return rows[:kept]
}

// textAt returns a view of a key that is a string.
func textAt(keys *flat.Values, i int) string { return zerocopy.String(keys.String(i)) }

// matchNumbers has no branch that depends on a key, as the processor could not predict it.
func matchNumbers[K int32 | int64](m *member, keys []K, rows []uint32) []uint32 {
	kept, edges, first := 0, m.numbers.edges, one(m.numbers.first)
	keys = keys[:len(rows)]
	if len(edges) > 0 && edges[0] == math.MinInt64 { // the length of a range from there may not fit into 64 bits
		edges, first = edges[1:], 1-first
	}
	if len(edges) == 0 {
		return rows[:len(rows)*first]
	}
	begin, end := edges[0], int64(math.MinInt64) // of one range, which may wrap around
	if len(edges) > 1 {
		end = edges[1]
	}
	if first == 1 {
		begin, end = end, begin
	}
	switch length, joined := uint64(end-begin), m.joined; {
	case len(edges) > 2:
		for i, row := range rows {
			key, at := int64(keys[i]), 0
			for n := len(edges); n > 1; n -= n / 2 {
				at += n / 2 & -one(edges[at+n/2] <= key)
			}
			rows[kept] = row
			kept += (at + one(edges[at] <= key) + first) & 1
		}
	case joined != nil:
		return keyset.Select(joined, keys, rows)
	default:
		for i, row := range rows {
			rows[kept] = row
			kept += one(uint64(int64(keys[i])-begin) < length)
		}
	}
	return rows[:kept]
}
