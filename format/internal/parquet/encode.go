package parquet

import (
	"encoding/binary"
	"math/bits"
)

// ChunkPages describes a column of a row group that was written.
type ChunkPages struct {
	Codec      Codec
	Encodings  []Encoding
	Dictionary Span // its page
	Data       Span // the other pages
	Values     int64
	Size       int64 // of all pages before they were compressed, with their headers
	Stats      Statistics
	Pages      []PageCount // from these, readers know whether they can skip the row group by its dictionary
	// The indexes of its pages; empty if they were not written.
	ColumnIndex, OffsetIndex Span
}

// PageCount is an element of encoding_stats.
type PageCount struct {
	Kind     PageKind
	Encoding Encoding
	Count    int32
}

// GroupPages describes a row group that was written.
type GroupPages struct {
	Rows    int64
	Columns []ChunkPages
}

// AppendFooter adds the end of a file: its footer, the length and the magic number. arrowSchema may be empty.
func AppendFooter(dst []byte, root *Node, groups []GroupPages, createdBy, arrowSchema string) []byte {
	var all, leaves []*Node
	var paths [][]string
	var walk func(n *Node, path []string)
	walk = func(n *Node, path []string) {
		all = append(all, n)
		if !n.IsGroup() {
			leaves, paths = append(leaves, n), append(paths, path)
		}
		for _, c := range n.Children {
			walk(c, append(path[:len(path):len(path)], c.Name))
		}
	}
	walk(root, nil)
	rows := int64(0)
	for i := range groups {
		rows += groups[i].Rows
	}
	start := len(dst)
	e := &encoder{data: dst}
	e.fields(func() {
		e.i32(1, 2)
		e.list(2, thriftStruct, len(all), func(i int) { e.schemaElement(all[i], i == 0) })
		e.i64(3, rows)
		e.list(4, thriftStruct, len(groups), func(i int) { e.group(&groups[i], leaves, paths) })
		if pairs := pairsOf(leaves, arrowSchema); len(pairs) > 0 {
			e.list(5, thriftStruct, len(pairs), func(i int) {
				e.fields(func() {
					e.binary(1, []byte(pairs[i].key))
					e.binary(2, []byte(pairs[i].value))
				})
			})
		}
		e.binary(6, []byte(createdBy))
		e.list(7, thriftStruct, len(leaves), func(int) { // the bounds are in the order of the column's type
			e.fields(func() { e.structure(1, nil) })
		})
	})
	return append(binary.LittleEndian.AppendUint32(e.data, uint32(len(e.data)-start)), Magic...)
}

func (e *encoder) schemaElement(n *Node, isRoot bool) {
	e.fields(func() {
		if !n.IsGroup() {
			e.i32(1, int32(n.Type))
		}
		if n.Type == FixedLenByteArray && !n.IsGroup() {
			e.i32(2, n.Length)
		}
		if !isRoot {
			e.i32(3, int32(n.Repetition))
		}
		e.binary(4, []byte(n.Name))
		if n.IsGroup() {
			e.i32(5, int32(len(n.Children)))
		}
		if n.Logical.Kind != Plain {
			e.convertedType(n.Logical)
		}
		if n.HasID {
			e.i32(9, n.ID)
		}
		if n.Logical.Kind != Plain {
			e.logicalType(n.Logical)
		}
	})
}

// convertedType writes the older equivalent of a logical type, if there is one.
func (e *encoder) convertedType(l Logical) {
	older := map[LogicalKind]int32{String: 0, Map: 1, List: 3, Decimal: 5, Date: 6}
	converted, ok := older[l.Kind]
	switch l.Kind {
	case Timestamp:
		converted, ok = 10, l.Nanos == 1e3
	case Integer:
		converted, ok = 11+int32(bits.Len8(uint8(l.Bits))-4), true
		if l.Signed {
			converted += 4
		}
	}
	if ok {
		e.i32(6, converted)
	}
	if l.Kind == Decimal {
		e.i32(7, l.Scale)
		e.i32(8, l.Precision)
	}
}

func (e *encoder) logicalType(l Logical) {
	numbers := map[LogicalKind]int{String: 1, Map: 2, List: 3, Decimal: 5, Date: 6, Time: 7, Timestamp: 8, Integer: 10, UUID: 14}
	e.structure(10, func() {
		e.structure(numbers[l.Kind], func() {
			switch l.Kind {
			case Decimal:
				e.i32(1, l.Scale)
				e.i32(2, l.Precision)
			case Time, Timestamp:
				e.bool(1, l.UTC)
				unit := map[int64]int{1e6: 1, 1e3: 2, 1: 3}
				e.structure(2, func() { e.structure(unit[l.Nanos], nil) })
			case Integer:
				e.i8(1, l.Bits)
				e.bool(2, l.Signed)
			}
		})
	})
}

func (e *encoder) group(g *GroupPages, leaves []*Node, paths [][]string) {
	size, packed := int64(0), int64(0)
	for i := range g.Columns {
		size += g.Columns[i].Size
		packed += g.Columns[i].Dictionary.Bytes + g.Columns[i].Data.Bytes
	}
	e.fields(func() {
		e.list(1, thriftStruct, len(g.Columns), func(i int) { e.chunk(&g.Columns[i], leaves[i], paths[i]) })
		e.i64(2, size)
		e.i64(3, g.Rows)
		if len(g.Columns) > 0 {
			e.i64(5, g.Columns[0].start())
		}
		e.i64(6, packed)
	})
}

func (c *ChunkPages) start() int64 {
	if c.Dictionary.Bytes > 0 {
		return c.Dictionary.Start
	}
	return c.Data.Start
}

func (e *encoder) chunk(c *ChunkPages, n *Node, path []string) {
	e.fields(func() {
		e.i64(2, c.start())
		e.structure(3, func() {
			e.i32(1, int32(n.Type))
			e.list(2, thriftI32, len(c.Encodings), func(i int) { e.varint(int64(c.Encodings[i])) })
			e.list(3, thriftBinary, len(path), func(i int) { e.bytes([]byte(path[i])) })
			e.i32(4, int32(c.Codec))
			e.i64(5, c.Values)
			e.i64(6, c.Size)
			e.i64(7, c.Dictionary.Bytes+c.Data.Bytes)
			e.i64(9, c.Data.Start)
			if c.Dictionary.Bytes > 0 {
				e.i64(11, c.Dictionary.Start)
			}
			e.structure(12, func() { e.statistics(&c.Stats) })
			e.list(13, thriftStruct, len(c.Pages), func(i int) {
				e.fields(func() {
					e.i32(1, int32(c.Pages[i].Kind))
					e.i32(2, int32(c.Pages[i].Encoding))
					e.i32(3, c.Pages[i].Count)
				})
			})
		})
		if c.OffsetIndex.Bytes > 0 {
			e.i64(4, c.OffsetIndex.Start)
			e.i32(5, int32(c.OffsetIndex.Bytes))
		}
		if c.ColumnIndex.Bytes > 0 {
			e.i64(6, c.ColumnIndex.Start)
			e.i32(7, int32(c.ColumnIndex.Bytes))
		}
	})
}

func (e *encoder) statistics(s *Statistics) {
	e.i64(3, s.Nulls)
	if s.Min != nil && s.Max != nil {
		e.binary(5, s.Max)
		e.binary(6, s.Min)
	}
}

// AppendPageHeader adds the header of a DataPage or a DictionaryPage.
func AppendPageHeader(dst []byte, h *PageHeader) []byte {
	e := &encoder{data: dst}
	e.fields(func() {
		e.i32(1, int32(h.Kind))
		e.i32(2, int32(h.Size))
		e.i32(3, int32(h.Compressed))
		e.i32(4, int32(h.CRC))
		if h.Kind == DictionaryPage {
			e.structure(7, func() {
				e.i32(1, int32(h.Values))
				e.i32(2, int32(h.Encoding))
			})
			return
		}
		e.structure(5, func() {
			e.i32(1, int32(h.Values))
			e.i32(2, int32(h.Encoding))
			e.i32(3, int32(RLE))
			e.i32(4, int32(RLE))
		})
	})
	return e.data
}

// AppendOffsetIndex adds the places of a column's pages.
func AppendOffsetIndex(dst []byte, pages []PagePlace) []byte {
	e := &encoder{data: dst}
	e.fields(func() {
		e.list(1, thriftStruct, len(pages), func(i int) {
			e.fields(func() {
				e.i64(1, pages[i].Start)
				e.i32(2, int32(pages[i].Bytes))
				e.i64(3, pages[i].Row)
			})
		})
	})
	return e.data
}

// AppendColumnIndex adds the statistics of a column's pages. Those that have values have bounds.
func AppendColumnIndex(dst []byte, pages []Statistics) []byte {
	e := &encoder{data: dst}
	e.fields(func() {
		e.list(1, thriftTrue, len(pages), func(i int) {
			if pages[i].AllNull {
				e.data = append(e.data, 1)
			} else {
				e.data = append(e.data, 2)
			}
		})
		e.list(2, thriftBinary, len(pages), func(i int) { e.bytes(pages[i].Min) })
		e.list(3, thriftBinary, len(pages), func(i int) { e.bytes(pages[i].Max) })
		e.i32(4, 0) // the pages are in no order
		e.list(5, thriftI64, len(pages), func(i int) { e.varint(pages[i].Nulls) })
	})
	return e.data
}
