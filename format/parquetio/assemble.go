package parquetio

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/cast"
	"fletch/format/internal/flat"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/zerocopy"
)

// assembler builds the columns of a batch from column batches with equal row counts. Parquet stores a nested field as the levels of the
// columns below it: the repetition level of an entry says which list it continues, the definition level how much of the path to its value is
// present.
type assembler struct {
	batches []*columnBatch // by column of the table
	wrong   []badRow
	uneven  bool // columns of one group differ in how many elements there are
	// take takes memory for what is larger than the column batches. After an error, which err keeps, the arrays are invalid.
	take func(bytes int) error
	err  error
}

// badRow says why a row can't be converted to a record.
type badRow struct {
	row  int
	path string
	why  string // names the column
}

// slots says which entries of a column have a place in the array of a field: those that begin an element of the innermost list around it.
// An entry for an empty list or a null above has none in the list's elements.
type slots struct {
	rep, def uint8 // the levels of that list's repeated field; zero outside of lists
	above    uint8 // the definition level from which the enclosing field is there
}

func (s slots) has(p *columnBatch, i int) bool {
	return (p.rep == nil || p.rep[i] <= s.rep) && (p.def == nil || p.def[i] >= s.def)
}

// dense reports whether the column is in a list, and has neither nulls nor empty lists. Its repetition levels then describe it.
func (p *columnBatch) dense() bool {
	return len(p.rep) > 0 && p.rep[0] == 0 && p.def == nil
}

// count returns the number of slots.
func (s slots) count(p *columnBatch) int {
	if p.rep == nil && s.def == 0 || p.def == nil && p.rep == nil {
		return p.entries
	}
	n := 0
	if p.dense() {
		for level := range s.rep + 1 {
			n += bytes.Count(p.rep, []byte{level})
		}
		return n
	}
	for i := range p.entries {
		if s.has(p, i) {
			n++
		}
	}
	return n
}

func (a *assembler) build(f *field, s slots) arrow.ArrayData {
	switch f.kind {
	case ofNothing:
		panic("parquetio: a field without a column needs a length") // built by its struct
	case ofBox:
		inner := a.build(f.inner[0], s)
		return array.NewData(f.Type, inner.Len(), []*memory.Buffer{inner.Buffers()[0]}, []arrow.ArrayData{inner}, inner.NullN(), 0)
	case ofStruct:
		return a.structure(f, s)
	case ofList, ofArray:
		return a.list(f, s)
	case ofVariant:
		return a.variant(f, s)
	case ofNulls:
		n := s.count(a.batches[f.of])
		a.validity(f, s, n)
		a.reportValues(f, s)
		return noneOf(f.Type, n).Data()
	}
	return a.values(f, s)
}

// fieldOf builds a field, also one that the file lacks. n is the number of slots.
func (a *assembler) fieldOf(f *field, s slots, n int) arrow.ArrayData {
	if f.kind != ofNothing {
		return a.build(f, s)
	}
	return noneOf(f.Type, n).Data()
}

// noneOf returns n nulls.
func noneOf(t arrow.DataType, n int) arrow.Array {
	return array.MakeArrayOfNull(memory.DefaultAllocator, t, n)
}

// report makes a row bad because of a field. why continues a sentence that begins with the column.
func (a *assembler) report(row int, f *field, why string) {
	a.wrong = append(a.wrong, badRow{row, f.path, fmt.Sprintf("column %q %s", f.path, why)})
}

// reportValues makes the rows bad in which a field of the kind ofNulls has a value.
func (a *assembler) reportValues(f *field, s slots) {
	p, row := a.batches[f.of], -1
	for i := range p.entries {
		if p.rep == nil || p.rep[i] == 0 {
			row++
		}
		if s.has(p, i) && (p.def == nil || p.def[i] >= f.node.MaxDef) {
			a.wrong = append(a.wrong, badRow{row, f.path, f.unfit})
		}
	}
}

// noValue says why a null is bad.
func noValue(f *field) string {
	if strings.HasSuffix(f.path, ".[]") {
		return "has no value: make the elements of the list an engine.Optional"
	}
	return "has no value: make the field an engine.Optional"
}

func (a *assembler) structure(f *field, s slots) arrow.ArrayData {
	p := a.batches[f.of]
	n := s.count(p)
	valid, nulls := a.validity(f, s, n)
	within := slots{s.rep, s.def, f.node.MaxDef}
	children := make([]arrow.ArrayData, len(f.inner))
	for i, inner := range f.inner {
		if children[i] = a.fieldOf(inner, within, n); children[i].Len() != n {
			a.uneven = true
			children[i] = noneOf(inner.Type, n).Data()
		}
	}
	return array.NewData(f.Type, n, []*memory.Buffer{valid}, children, nulls, 0)
}

// validity returns the bitmap of a field's slots; nil if each has a value. A null in a field that can't have one makes its row bad.
func (a *assembler) validity(f *field, s slots, n int) (valid *memory.Buffer, nulls int) {
	p := a.batches[f.of]
	if p.def == nil || f.node.MaxDef <= s.def {
		return nil, 0
	}
	bits := make([]byte, bitutil.BytesForBits(int64(n)))
	if n == p.entries && f.Nullable { // each entry has a slot, and none is bad
		if nulls = n - atLeast(bits, p.def, f.node.MaxDef); nulls == 0 {
			return nil, 0
		}
		return memory.NewBufferBytes(bits), nulls
	}
	slot, row := 0, -1
	for i, def := range p.def {
		if p.rep == nil || p.rep[i] == 0 {
			row++
		}
		if !s.has(p, i) {
			continue
		}
		if def >= f.node.MaxDef {
			bitutil.SetBit(bits, slot)
		} else {
			nulls++
			if !f.Nullable && def >= s.above {
				a.report(row, f, noValue(f))
			}
		}
		slot++
	}
	if nulls == 0 || !f.Nullable {
		return nil, 0
	}
	return memory.NewBufferBytes(bits), nulls
}

// atLeast sets the bits of the levels that are not below one, and returns their number. Levels have at most seven bits.
func atLeast(bitmap []byte, levels []uint8, level uint8) int {
	const ones = 0x0101010101010101
	whole := len(levels) / 8
	for i := range whole {
		high := (binary.LittleEndian.Uint64(levels[8*i:]) | 0x80*ones - uint64(level)*ones) >> 7 & ones
		bitmap[i] = byte(high * 0x0102040810204080 >> 56)
	}
	for i := 8 * whole; i < len(levels); i++ {
		bitutil.SetBitTo(bitmap, i, levels[i] >= level)
	}
	return bitutil.CountSetBits(bitmap, 0, len(levels))
}

func (a *assembler) list(f *field, s slots) arrow.ArrayData {
	p := a.batches[f.of]
	n := s.count(p)
	valid, nulls := a.validity(f, s, n)
	elements := slots{f.node.MaxRep + 1, f.node.MaxDef + 1, f.node.MaxDef + 1}
	offsets, rows := listOffsets(f, p, s, elements, n)
	if f.kind == ofArray {
		return a.array(f, elements, offsets, rows, valid, nulls)
	}
	child := a.build(f.inner[0], elements)
	return array.NewData(f.Type, n, []*memory.Buffer{valid, memory.NewBufferBytes(arrow.Int32Traits.CastToBytes(offsets))}, []arrow.ArrayData{child}, nulls, 0)
}

// listOffsets returns the offsets of n lists. For arrays it also returns the row of each, or -1 if it or a field around it is null.
func listOffsets(f *field, p *columnBatch, s, elements slots, n int) (offsets []int32, rows []int) {
	offsets = make([]int32, 1, n+1)
	if s.rep == 0 && p.dense() {
		for later := range bytes.SplitSeq(p.rep[1:], []byte{0}) { // the entries of a row after its first
			if f.kind == ofArray {
				rows = append(rows, len(rows))
			}
			offsets = append(offsets, offsets[len(offsets)-1]+1+int32(bytes.Count(later, []byte{1})))
		}
		return offsets, rows
	}
	row := -1
	for i := range p.entries {
		if p.rep == nil || p.rep[i] == 0 {
			row++
		}
		if s.has(p, i) {
			offsets = append(offsets, offsets[len(offsets)-1])
			if f.kind == ofArray && p.def != nil && p.def[i] < f.node.MaxDef {
				rows = append(rows, -1)
			} else if f.kind == ofArray {
				rows = append(rows, row)
			}
		}
		if elements.has(p, i) {
			offsets[len(offsets)-1]++
		}
	}
	return offsets, rows
}

// array builds lists of a fixed length. A list with another length makes its row bad.
func (a *assembler) array(f *field, elements slots, offsets []int32, rows []int, valid *memory.Buffer, nulls int) arrow.ArrayData {
	length := f.Type.(*arrow.FixedSizeListType).Len()
	child := a.build(f.inner[0], elements)
	regular := true
	for i, row := range rows {
		n := offsets[i+1] - offsets[i]
		regular = regular && n == length
		if n != length && row >= 0 {
			a.report(row, f, fmt.Sprintf("has %d elements instead of %d: make the field a slice", n, length))
		}
	}
	if !regular {
		child = padded(child, offsets, length) // nulls and bad rows take room here, too
	}
	return array.NewData(f.Type, len(rows), []*memory.Buffer{valid}, []arrow.ArrayData{child}, nulls, 0)
}

// padded returns the elements of the lists that have the given length, and as many arbitrary ones for each other list.
func padded(child arrow.ArrayData, offsets []int32, length int32) arrow.ArrayData {
	var parts []arrow.Array
	all := array.MakeFromData(child)
	none := noneOf(child.DataType(), int(length))
	for i := range len(offsets) - 1 {
		if offsets[i+1]-offsets[i] != length {
			parts = append(parts, none)
		} else {
			parts = append(parts, array.NewSlice(all, int64(offsets[i]), int64(offsets[i+1])))
		}
	}
	joined, err := array.Concatenate(parts, memory.DefaultAllocator)
	if err != nil {
		panic(err) // the parts have one type
	}
	return joined.Data()
}

// values builds a field from the values of its column.
func (a *assembler) values(f *field, s slots) arrow.ArrayData {
	p := a.batches[f.of]
	a.reportBadValues(f, p)
	values := p.Values
	n := values.Len()
	var valid *memory.Buffer
	nulls := 0
	if p.def != nil {
		n = s.count(p)
		valid, nulls = a.validity(f, s, n)
		if values.Len() < n {
			if values = spread(p, s, n); p.dict == nil { // indices may be needed again
				recycleValues(p.Values)
			}
		}
	}
	if p.dict != nil {
		return p.dict.dataOf(values, n, valid, nulls)
	}
	return dataOf(f.Type, values, n, valid, nulls)
}

// reportBadValues reports the rows of values that do not fit.
func (a *assembler) reportBadValues(f *field, p *columnBatch) {
	if len(p.bad) == 0 {
		return
	}
	value, row, next := -1, -1, 0
	for i := range p.entries {
		if p.rep == nil || p.rep[i] == 0 {
			row++
		}
		if p.def == nil || p.def[i] == f.node.MaxDef {
			value++
		}
		for ; next < len(p.bad) && p.bad[next].value == value; next++ {
			a.report(row, f, p.bad[next].why)
		}
	}
}

// spread returns the values with zeros in the places of nulls. It has no branch that depends on a null outside of lists.
func spread(p *columnBatch, s slots, n int) *flat.Values {
	def := p.def
	if n < p.entries {
		def = make([]uint8, 0, n)
		for i, level := range p.def {
			if s.has(p, i) {
				def = append(def, level)
			}
		}
	}
	values, most := 0, p.most
	if p.Width == 0 {
		out := borrowValues(0, n)
		out.Offsets, out.Bytes = out.Offsets[:n+1], p.Bytes
		for i, level := range def {
			values += one(level == most)
			out.Offsets[i+1] = p.Offsets[values]
		}
		return out
	}
	at, withZero := bufpool.GetSlice[uint32](n), *p.Values
	defer bufpool.PutSlice(at)
	zero := withZero.Len()
	withZero.Zeros(1)
	for i, level := range def {
		present := one(level == most)
		at[i] = uint32(zero + (values-zero)&-present)
		values += present
	}
	return picked(&withZero, at)
}

// dataOf turns n values into an array. Once that is released, the memory of its numbers or offsets is recycled.
func dataOf(t arrow.DataType, v *flat.Values, n int, valid *memory.Buffer, nulls int) arrow.ArrayData {
	switch t := t.(type) {
	case *arrow.StringType, *arrow.BinaryType:
		offsets := recycled(zerocopy.SliceBytes(v.Offsets))
		defer offsets.Release()
		return array.NewData(t, n, []*memory.Buffer{valid, offsets, memory.NewBufferBytes(v.Bytes)}, nil, nulls, 0)
	case *arrow.BooleanType:
		bits := make([]byte, bitutil.BytesForBits(int64(n)))
		for i, set := range v.Fixed {
			bits[i>>3] |= set & 1 << (i & 7)
		}
		return array.NewData(t, n, []*memory.Buffer{valid, memory.NewBufferBytes(bits)}, nil, nulls, 0)
	case *arrow.StructType: // a time
		sec, nano := borrowValues(8, n), borrowValues(4, n)
		secs, nanos := flat.Extend[int64](sec, n), flat.Extend[int32](nano, n)
		for i, v := range zerocopy.Slice[cast.Instant](v.Fixed) {
			secs[i], nanos[i] = v.Sec, v.Nano
		}
		recycleValues(v)
		parts := []arrow.ArrayData{dataOf(t.Field(0).Type, sec, n, nil, 0), dataOf(t.Field(1).Type, nano, n, nil, 0)}
		defer parts[0].Release()
		defer parts[1].Release()
		return array.NewData(t, n, []*memory.Buffer{valid}, parts, nulls, 0)
	case *arrow.FixedSizeListType: // an array of bytes
		return array.NewData(t, n, []*memory.Buffer{valid}, []arrow.ArrayData{
			array.NewData(t.Elem(), n*int(t.Len()), []*memory.Buffer{nil, memory.NewBufferBytes(v.Fixed)}, nil, 0, 0),
		}, nulls, 0)
	}
	numbers := recycled(v.Fixed)
	defer numbers.Release()
	return array.NewData(t, n, []*memory.Buffer{valid, numbers}, nil, nulls, 0)
}

// firstPerRow returns the first error of each bad row, in row order.
func firstPerRow(wrong []badRow) []badRow {
	slices.SortStableFunc(wrong, func(x, y badRow) int { return cmp.Or(cmp.Compare(x.row, y.row), cmp.Compare(x.path, y.path)) })
	return slices.CompactFunc(wrong, func(x, y badRow) bool { return x.row == y.row })
}
