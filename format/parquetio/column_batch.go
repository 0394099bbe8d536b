package parquetio

import (
	"slices"

	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/zerocopy"
)

// columnBatch holds the entries that were read from one column. An entry is a value, a null or an empty list. The values are as the file
// stores them, or indices of its dictionary, until it is known which rows are needed.
type columnBatch struct {
	*flat.Values
	dict      *chunkDictionary // if set, the values are indices of it
	textBytes int              // of the entries that these stand for, at most
	def       []uint8          // by entry; nil: each has a value
	rep       []uint8          // by entry; nil: each is a row
	most      uint8            // the definition level of a value
	entries   int
	rows      int
	first     int64 // its first row in the row group
	room      int   // how many rows are expected
	held      int   // memory that was taken for it
	bad       []badValue

	// While the reader makes a batch:
	offset uint32 // the number of the first row in the batch
	// present has a word for 32 rows: a bit for each that has a value, and above them the number of earlier values. It is nil until it is needed.
	present []uint64
	at      []uint32 // the memory for positions
}

// badValue is a value that does not fit the records. Nulls are not counted in its number.
type badValue struct {
	value int
	why   string
}

// size returns the bytes of the values and their levels.
func (p *columnBatch) size() int { return p.Size() + len(p.def) + len(p.rep) }

// hasLargeValues reports whether the batch should end with its page, because making room for the next one would cost
// more than another batch does.
func (p *columnBatch) hasLargeValues() bool {
	const largeBytes = 1 << 10
	return len(p.Bytes) >= max(minViewedPage, largeBytes*p.rows)
}

// addLevels adds the levels of n entries. They are nil if each has a value.
func (p *columnBatch) addLevels(def []uint8, n int) {
	if def == nil && p.def == nil {
		return
	}
	full := func(n int) {
		for range n {
			p.def = append(p.def, p.most)
		}
	}
	if p.def == nil {
		p.def = bufpool.Get(max(p.entries+n, p.room))[:0]
		full(p.entries)
	}
	if def == nil {
		full(n)
	}
	p.def = append(p.def, def...)
}

// expand replaces indices by their values, so that the dictionary can go.
func (p *columnBatch) expand() {
	if p != nil && p.dict != nil {
		p.Values, p.dict, p.textBytes = picked(p.dict.stored, zerocopy.Slice[uint32](p.Fixed)), nil, 0
	}
}

// picked returns borrowed copies of the values with the given numbers.
func picked(v *flat.Values, at []uint32) *flat.Values {
	out := borrowValues(v.Width, len(at))
	parquet.Pick(out, v, at)
	return out
}

// from returns a copy of the entries from a row of the row group on, or nil if there are none.
func (p *columnBatch) from(row int64) *columnBatch {
	n := int(row - p.first)
	if n >= p.rows {
		return nil
	}
	entries := n
	if p.rep != nil {
		entries = entriesWith(p.rep, 0, n+1) - 1 // before the one that begins the row
	}
	values := entries
	if p.def != nil {
		values = count(p.def[:entries], p.most)
	}
	values = min(values, p.Len()) // there are none if only the levels are read
	tail := &columnBatch{
		Values: &flat.Values{Width: p.Width}, dict: p.dict, most: p.most, entries: p.entries - entries, rows: p.rows - n, first: row, room: p.room,
		def: slices.Clone(p.def[min(entries, len(p.def)):]), rep: slices.Clone(p.rep[min(entries, len(p.rep)):]),
	}
	if p.Width > 0 {
		if tail.Fixed = slices.Clone(p.Fixed[values*p.Width:]); p.textBytes > 0 {
			tail.textBytes = p.dict.stored.TextBytes(zerocopy.Slice[uint32](tail.Fixed))
		}
		return tail
	}
	at := p.Offsets[values]
	tail.Offsets, tail.Bytes = slices.Clone(p.Offsets[values:]), slices.Clone(p.Bytes[at:])
	for i := range tail.Offsets {
		tail.Offsets[i] -= at
	}
	return tail
}

// release recycles the memory. Last says that none of its rows are left for another batch.
func (p *columnBatch) release(last bool) {
	if last && p.viewed() && p.dict.page != nil {
		recycleValues(p.dict.stored)
	}
	if p.Values != nil {
		recycleValues(p.Values)
	}
	bufpool.Put(p.def)
	bufpool.PutSlice(p.present)
	bufpool.PutSlice(p.at)
}
