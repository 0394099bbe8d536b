package parquetio

import (
	"slices"

	"fletch/format/internal/parquet"
)

// columnBatch holds the entries that were read from one column. An entry is a value, a null or an empty list.
type columnBatch struct {
	*parquet.Values
	def      []uint8 // by entry; nil: each has a value
	rep      []uint8 // by entry; nil: each is a row
	entries  int
	rows     int
	bad      []badValue
	held     int       // memory that was taken for it
	recycler *recycler // of its column
}

// badValue is a value that does not fit the records. Nulls are not counted in its number.
type badValue struct {
	value int
	why   string
}

// size returns the bytes of the values and their levels.
func (p *columnBatch) size() int { return p.Size() + len(p.def) + len(p.rep) }

// addLevels adds the levels of n entries. They are nil if each has a value.
func (p *columnBatch) addLevels(def []uint8, n int, most uint8) {
	if def == nil && p.def == nil {
		return
	}
	full := func(n int) {
		for range n {
			p.def = append(p.def, most)
		}
	}
	if p.def == nil {
		p.def = make([]uint8, 0, p.entries+n)
		full(p.entries)
	}
	if def == nil {
		full(n)
	}
	p.def = append(p.def, def...)
}

// split divides a columnBatch after n rows. There is no second part if it has no more.
func (p *columnBatch) split(n int, most uint8) (head, tail *columnBatch) {
	if p.rows == n {
		return p, nil
	}
	entries := n
	if p.rep != nil {
		entries = 0
		for begun := 0; entries < p.entries && (p.rep[entries] > 0 || begun < n); entries++ {
			if p.rep[entries] == 0 {
				begun++
			}
		}
	}
	values := entries
	if p.def != nil {
		values = count(p.def[:entries], most)
	}
	values = min(values, p.Len()) // there are none if only the levels are read
	a, b := p.cut(values)
	head = &columnBatch{Values: a, entries: entries, rows: n, held: p.held, recycler: p.recycler}
	tail = &columnBatch{Values: b, entries: p.entries - entries, rows: p.rows - n, recycler: p.recycler}
	if p.def != nil {
		head.def, tail.def = p.def[:entries], slices.Clone(p.def[entries:])
	}
	if p.rep != nil {
		head.rep, tail.rep = p.rep[:entries], slices.Clone(p.rep[entries:])
	}
	for _, w := range p.bad {
		if w.value < values {
			head.bad = append(head.bad, w)
		} else {
			tail.bad = append(tail.bad, badValue{w.value - values, w.why})
		}
	}
	return head, tail
}

// cut divides values. The second part does not share the memory of the first one.
func (p *columnBatch) cut(n int) (head, tail *parquet.Values) {
	head, tail = &parquet.Values{Width: p.Width}, &parquet.Values{Width: p.Width}
	if p.Width > 0 {
		head.Fixed, tail.Fixed = p.Fixed[:n*p.Width], slices.Clone(p.Fixed[n*p.Width:])
		return head, tail
	}
	at := p.Offsets[n]
	head.Offsets, head.Bytes = p.Offsets[:n+1], p.Bytes[:at]
	tail.Offsets, tail.Bytes = slices.Clone(p.Offsets[n:]), slices.Clone(p.Bytes[at:])
	for i := range tail.Offsets {
		tail.Offsets[i] -= at
	}
	return head, tail
}
