package arrowio

import (
	"encoding/binary"
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"
	flatbuffers "github.com/google/flatbuffers/go"

	"fletch/format/internal/arrowconv"
	"fletch/internal/base/data/arrowmeta"
)

// loader builds arrays from message bodies.
type loader struct {
	*storedFile
	mem          allocator
	unpack       decompressor
	dictionaries map[int64]*dictionary

	columns *schema           // nil until the file has begun
	places  []int             // of the records' fields among these: see arrowconv.Match
	needed  map[int64]*column // the values of their dictionaries
}

// choose finds the columns of the records. names are those of all columns.
func (l *loader) choose(names []string, records *arrow.Schema) (err error) {
	l.places, err = arrowconv.Match(names, records)
	l.needed = map[int64]*column{}
	for _, i := range l.places {
		if i >= 0 {
			dictionariesOf(l.columns.columns[i], l.needed)
		}
	}
	return err
}

// arrays returns some columns of a batch. The columns are all that the batch has, and an index of -1 gives nil.
func (l *loader) arrays(m *message, batch flatbuffers.Table, columns []*column, places []int) ([]arrow.Array, error) {
	parts, extents := partsOf(m, batch, columns, places)
	b := &body{loader: l, codec: noCodec}
	if c, ok := arrowmeta.Table(batch, arrowmeta.SlotBatchCompression); ok {
		if b.codec = int(c.GetByteSlot(slotCompressionCodec, codecLZ4)); b.codec > codecZstd {
			return nil, notArrow(fmt.Sprintf("is compressed with the codec number %d, which this version of Fletch does not know: write it with lz4 or zstd", b.codec))
		}
	}
	if err := b.fetch(m.body, extents); err != nil {
		return nil, err
	}
	out := make([]arrow.Array, len(places))
	for to, i := range places {
		if i >= 0 {
			out[to] = array.MakeFromData(l.data(b, &parts[i]))
		}
	}
	return out, nil
}

// partsOf returns the columns of a batch, and the extents of those at some places.
func partsOf(m *message, batch flatbuffers.Table, columns []*column, places []int) ([]part, []extent) {
	rows := batch.GetInt64Slot(arrowmeta.SlotBatchRows, 0)
	all := newLayout(batch, m.end-m.body)
	parts := make([]part, len(columns))
	for i, c := range columns {
		if parts[i] = all.next(c); parts[i].rows != rows {
			panic(fmt.Sprintf("column %s has %d rows instead of %d", c.Name, parts[i].rows, rows))
		}
	}
	var extents []extent
	for _, i := range places {
		if i >= 0 {
			extents = parts[i].extents(extents)
		}
	}
	return parts, extents
}

// data returns a part of a batch as the library wants it. The library checks that the buffers are long enough.
func (l *loader) data(b *body, p *part) arrow.ArrayData {
	if p.views && l.columns.swapped {
		panic(&arrowconv.Error{Column: p.Name, Why: "it has string views in the byte order of another kind of machine: write the file with plain strings"})
	}
	buffers := make([]*memory.Buffer, len(p.buffers))
	for i, e := range p.buffers {
		width := 1
		if i < len(p.widths) {
			width = p.widths[i]
		}
		buffers[i] = memory.NewBufferBytes(b.buffer(e, width))
	}
	if _, isUnion := p.Type.(arrow.UnionType); !isUnion && len(buffers) > 0 && (p.nulls == 0 || buffers[0].Len() == 0) {
		if p.nulls > 0 {
			panic(fmt.Sprintf("column %s does not say which values are nulls", p.Name))
		}
		buffers[0], p.nulls = nil, 0 // a writer that has not counted the nulls says -1
	}
	if p.values != nil {
		return array.NewDataWithDictionary(p.Type, int(p.rows), buffers, int(p.nulls), 0, l.values(p.column).Data().(*array.Data))
	}
	switch t := p.Type.(type) {
	case *arrow.Decimal128Type:
		if width := p.widths[1]; width < arrow.Decimal128SizeBytes {
			buffers[1] = memory.NewBufferBytes(l.widened(buffers[1].Bytes(), width))
		}
	case *arrowconv.Unsupported:
		return array.NewData(t, int(p.rows), buffers[:1], nil, int(p.nulls), 0)
	case arrow.UnionType:
		used := 1
		if t.Mode() == arrow.DenseMode {
			used = 2
		}
		buffers = append([]*memory.Buffer{nil}, buffers[len(buffers)-used:]...)
	case *arrow.RunEndEncodedType:
		buffers = []*memory.Buffer{nil}
	}
	inner := make([]arrow.ArrayData, len(p.inner))
	for i := range p.inner {
		inner[i] = l.data(b, &p.inner[i])
	}
	return array.NewData(p.Type, int(p.rows), buffers, inner, int(p.nulls), 0)
}

// widened returns decimals of 4 or 8 bytes as those of 16.
func (l *loader) widened(data []byte, width int) []byte {
	raw := l.mem.Allocate(len(data) / width * arrow.Decimal128SizeBytes)
	for i, out := 0, arrow.Decimal128Traits.CastFromBytes(raw); i < len(out); i++ {
		if at := data[i*width:]; width == arrow.Int32SizeBytes {
			out[i] = decimal128.FromI64(int64(int32(binary.LittleEndian.Uint32(at))))
		} else {
			out[i] = decimal128.FromI64(int64(binary.LittleEndian.Uint64(at)))
		}
	}
	return raw
}
