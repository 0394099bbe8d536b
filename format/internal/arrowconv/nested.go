package arrowconv

import (
	"cmp"
	"fmt"
	"math"
	"sort"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// lists converts lists of any length, or of a fixed one. Maps are lists of structs with a key and a value.
func (c *converter) lists(a arrow.Array, t arrow.ListLikeType, name string, absent func(int) bool) ([]*memory.Buffer, []arrow.ArrayData, *Error) {
	from, ok := a.(array.ListLike)
	fixed, isFixed := t.(*arrow.FixedSizeListType)
	if b, ok := a.(*array.FixedSizeBinary); ok && isFixed && fixed.Elem().ID() == arrow.UINT8 && b.DataType().(*arrow.FixedSizeBinaryType).ByteWidth == int(fixed.Len()) {
		return nil, []arrow.ArrayData{array.NewData(fixed.Elem(), a.Len()*int(fixed.Len()), append([]*memory.Buffer{nil}, shared(a, int(fixed.Len()))...), nil, 0, 0)}, nil
	}
	size, wasFixed := a.DataType().(*arrow.FixedSizeListType)
	isView := a.DataType().ID() == arrow.LIST_VIEW || a.DataType().ID() == arrow.LARGE_LIST_VIEW // whose offsets may be in any order
	if !ok || isView || isFixed && wasFixed && size.Len() != fixed.Len() {
		return nil, nil, typeError(a, t, name)
	}
	if isFixed && !wasFixed {
		lists, skipped := c.fixedLists(from, fixed.Len(), name, absent)
		return c.lists(lists, t, name, skipped)
	}
	first, last := int64(0), int64(0)
	if a.Len() > 0 {
		first, _ = from.ValueOffsets(0)
		_, last = from.ValueOffsets(a.Len() - 1)
	}
	elements := array.NewSlice(from.ListValues(), first, last)
	listOf := func(i int) int {
		return sort.Search(a.Len()-1, func(list int) bool {
			_, end := from.ValueOffsets(list)
			return end-first > int64(i)
		})
	}
	if wasFixed {
		listOf = func(i int) int { return i / int(size.Len()) }
	}
	below := never
	for list := range a.Len() { // an absent list may have elements, too
		if start, end := from.ValueOffsets(list); end > start && absent(list) {
			below = func(i int) bool { return absent(listOf(i)) }
			break
		}
	}
	row := c.row
	defer func() { c.row = row }()
	c.row = func(i int) int { return row(listOf(i)) }
	child := c.column(elements, t.ElemField(), name+"[]", below)
	if isFixed {
		return nil, []arrow.ArrayData{child}, nil
	}
	if last-first > math.MaxInt32 {
		panic("the lists of a batch have more than 2^31 elements")
	}
	offsets, buffer := makeBuffer[int32](c, a.Len()+1)
	for i := range a.Len() {
		start, end := from.ValueOffsets(i)
		if start-first != int64(offsets[i]) || end < start || end > last {
			panic("the offsets of a list are damaged")
		}
		offsets[i+1] = int32(end - first)
	}
	return []*memory.Buffer{buffer}, []arrow.ArrayData{child}, nil
}

// fixedLists returns lists of any length as those of one size. It reports the others. They and the absent ones are skipped, and get nulls.
func (c *converter) fixedLists(from array.ListLike, size int32, name string, absent func(int) bool) (_ arrow.Array, skipped func(int) bool) {
	length := func(i int) int64 {
		start, end := from.ValueOffsets(i)
		return end - start
	}
	skipped = func(i int) bool { return absent(i) || length(i) != int64(size) }
	values := from.ListValues()
	b := array.NewBuilder(c.mem, values.DataType())
	defer b.Release()
	b.AppendNulls(int(size))
	nulls := b.NewArray()
	parts := []arrow.Array{array.NewSlice(nulls, 0, 0)}
	for i := 0; i < from.Len(); i++ {
		if skipped(i) {
			if parts = append(parts, nulls); !absent(i) {
				c.reportBad(name, i, fmt.Sprintf("it has %d elements, but its field has %d: make the field a slice", length(i), size))
			}
			continue
		}
		start, _ := from.ValueOffsets(i)
		for i+1 < from.Len() && !skipped(i+1) {
			i++
		}
		_, end := from.ValueOffsets(i)
		parts = append(parts, array.NewSlice(values, start, end))
	}
	elements, err := array.Concatenate(parts, c.mem)
	if err != nil {
		panic(&Error{name, fmt.Sprintf("its lists don't fit an array (%v): make the field a slice", err)})
	}
	t := arrow.FixedSizeListOf(size, values.DataType())
	return array.MakeFromData(array.NewData(t, from.Len(), []*memory.Buffer{nil}, []arrow.ArrayData{elements.Data()}, 0, 0)), skipped
}

// members converts the members of a struct that fields name.
func (c *converter) members(s *array.Struct, fields []arrow.Field, prefix string, absent func(int) bool) ([]arrow.ArrayData, *Error) {
	have := s.DataType().(*arrow.StructType).Fields()
	names := make([]string, len(have))
	for i, f := range have {
		names[i] = f.Name
	}
	places, err := match(names, fields, prefix)
	if err != nil {
		c.err = cmp.Or(c.err, err)
		return nil, err
	}
	out := make([]arrow.ArrayData, len(fields))
	for i, f := range fields {
		var member arrow.Array
		if places[i] != absentColumn {
			member = s.Field(places[i]) // only the struct's rows
		}
		out[i] = c.field(member, s.Len(), f, prefix+f.Name, absent)
	}
	return out, nil
}
