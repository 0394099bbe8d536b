package parquetio

import (
	"math/bits"

	"fletch/format/internal/cast"
	"fletch/format/internal/flat"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/zerocopy"
)

// The methods in this file take a selection: ascending numbers of rows, counted from the beginning of the reader's batch.

// having keeps the rows that have a value, or those that have none. The column is not in a list.
func (p *columnBatch) having(rows []uint32, value bool) []uint32 {
	if p.def == nil {
		return rows[:len(rows)*one(value)]
	}
	kept, def, offset, most := 0, p.def, p.offset, p.most
	for _, row := range rows {
		rows[kept] = row
		kept += one(def[row-offset] == most == value)
	}
	return rows[:kept]
}

// positions returns the numbers of the values of those rows that have one. They are valid until the next call, and may be the rows
// themselves. The column is not in a list.
func (p *columnBatch) positions(rows []uint32) []uint32 {
	if p.def == nil && p.offset == 0 {
		return rows
	}
	if p.at == nil {
		p.at = bufpool.GetSlice[uint32](p.rows)
	}
	at, offset := p.at[:len(rows)], p.offset
	if p.def == nil {
		for i, row := range rows {
			at[i] = row - offset
		}
		return at
	}
	if p.present == nil {
		p.countValues()
	}
	n, words := 0, p.present
	for _, row := range rows {
		word, bit := words[(row-offset)/32], (row-offset)%32
		at[n] = uint32(word>>32) + uint32(bits.OnesCount32(uint32(word)&(1<<bit-1)))
		n += int(word >> bit & 1)
	}
	return at[:n]
}

// rowsOf replaces the ascending positions of values by their rows. It is the reverse of positions.
func (p *columnBatch) rowsOf(at []uint32) []uint32 {
	if p.def == nil && p.offset == 0 || len(at) == 0 {
		return at
	}
	if p.def != nil && p.present == nil {
		p.countValues()
	}
	done, nulls := 0, uint32(0)
	for w, word := range p.present {
		for absent := ^uint32(word); absent != 0; absent &= absent - 1 {
			for before := uint32(32*w+bits.TrailingZeros32(absent)) - nulls; done < len(at) && at[done] < before; done++ {
				at[done] += nulls + p.offset
			}
			nulls++
		}
	}
	for ; done < len(at); done++ {
		at[done] += nulls + p.offset
	}
	return at
}

// countValues fills p.present.
func (p *columnBatch) countValues() {
	words := (len(p.def) + 31) / 32
	bitmap := bufpool.GetSlice[uint32](words)
	defer bufpool.PutSlice(bitmap)
	atLeast(zerocopy.SliceBytes(bitmap), p.def, p.most)
	p.present = zerocopy.Slice[uint64](bufpool.Get(8 * words))
	before := 0
	for i, word := range bitmap {
		p.present[i] = uint64(before)<<32 | uint64(word)
		before += bits.OnesCount32(word)
	}
}

// only returns the levels of some rows, and the numbers of their values.
func (p *columnBatch) only(rows []uint32) (out *columnBatch, at []uint32) {
	out = &columnBatch{most: p.most, rows: len(rows), entries: len(rows)}
	if len(rows) == p.rows {
		out.def, out.rep, out.entries = p.def, p.rep, p.entries
		p.def = nil // so that it is not recycled
		return out, nil
	}
	if p.rep == nil {
		if p.def != nil {
			def, from, offset := bufpool.Unzeroed(len(rows))[:len(rows)], p.def, p.offset
			for i, row := range rows {
				def[i] = from[row-offset]
			}
			out.def = def
		}
		return out, p.positions(rows)
	}
	at = []uint32{}
	row, values, wanted := p.offset, uint32(0), false
	for i, rep := range p.rep {
		if rep == 0 {
			if wanted = len(rows) > 0 && rows[0] == row; wanted {
				rows = rows[1:]
			}
			row++
		}
		present := p.def == nil || p.def[i] == p.most
		if wanted && p.def != nil {
			out.def = append(out.def, p.def[i])
		}
		if wanted {
			if out.rep = append(out.rep, rep); present {
				at = append(at, values)
			}
		}
		values += uint32(one(present))
	}
	out.entries = len(out.rep)
	return out, at
}

// converted returns the values with the given numbers, or all if at is nil, after a conversion. They are borrowed, unless they are those of p.
func (p *columnBatch) converted(at []uint32, c cast.Conversion, bad func(i int, why string)) *flat.Values {
	v := p.pick(at)
	if p.dict != nil {
		defer p.recycle(v)
		if bad != nil && c.Convert != nil && !p.viewed() { // for the records, which always have the same conversion
			if fields := p.dict.fieldsOf(c, v.Len()); fields != nil {
				return picked(fields, zerocopy.Slice[uint32](v.Fixed))
			}
		}
		v = picked(p.dict.stored, zerocopy.Slice[uint32](v.Fixed))
	}
	if c.Convert != nil {
		defer p.recycle(v)
	}
	return convertValues(c, v, bad)
}

// pick is converted without a conversion, and leaves indices as they are.
func (p *columnBatch) pick(at []uint32) *flat.Values {
	if at == nil || len(at) == p.Len() {
		return p.Values
	}
	return picked(p.Values, at)
}

// stored returns values as the file has them, and the numbers of those of some rows, all of which have one. It copies no value. The caller
// recycles the numbers.
func (p *columnBatch) stored(rows []uint32) (values *flat.Values, at []uint32) {
	if at = append(bufpool.GetSlice[uint32](len(rows))[:0], p.positions(rows)...); p.dict == nil {
		return p.Values, at
	}
	indices := zerocopy.Slice[uint32](p.Fixed)
	for i, position := range at {
		at[i] = indices[position]
	}
	return p.dict.stored, at
}

// recycle takes back what converted has returned.
func (p *columnBatch) recycle(v *flat.Values) {
	if v != p.Values {
		recycleValues(v)
	}
}

// finish returns some rows as the records need them. p may lose its values. If coded is set, indices stay if that is worth it: see
// chunkDictionary.shares.
func (p *columnBatch) finish(rows []uint32, c *leaf, coded bool, room int) *columnBatch {
	out, at := p.only(rows)
	switch {
	case c.as == nil:
		out.Values = flat.NewValues(0)
	case coded && p.dict != nil && p.dict.shares(len(rows), room):
		p.dict.keep()
		out.Values, out.dict = p.pick(at), p.dict
	default:
		out.Values = p.converted(at, c.codec, func(i int, why string) { out.bad = append(out.bad, badValue{i, why}) })
	}
	if out.Values == p.Values {
		p.Values = nil
	}
	return out
}
