package frame

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/arrowmeta"
)

// metadataV5 is the version of Arrow's metadata that frames use.
const metadataV5 = 4

// Decode verifies b, which must be exactly one frame, and returns its record. The record's columns are views of b: the caller must never
// change or reuse it. Offsets in an error count from the start of b.
func Decode(b []byte, schema *arrow.Schema) (arrow.Record, error) {
	payload, rows, err := Payload(b)
	if err != nil {
		return nil, err
	}
	return decodeAt(payload, rows, 0, schema)
}

// Verify checks that b is exactly one frame, as it was written. It needs no schema and does not examine the columns.
func Verify(b []byte) error {
	_, _, err := Payload(b)
	return err
}

// Payload is Verify, and returns the frame's payload and the number of its rows.
func Payload(b []byte) (payload []byte, rows int, err error) {
	h, err := parseHeader(b, 0)
	if err != nil {
		return nil, 0, err
	}
	payload = b[HeaderBytes:]
	switch {
	case h.kind != kindBatch:
		return nil, 0, corrupt(0, "an end mark where a frame should be")
	case len(payload) < h.length:
		return nil, 0, cut(0, "payload")
	case len(payload) > h.length:
		return nil, 0, corrupt(int64(HeaderBytes+h.length), "more bytes than the frame has")
	}
	return payload, h.rows, h.verify(payload, 0)
}

// decodeAt is DecodePayload for the frame at an offset of a stream.
func decodeAt(payload []byte, rows int, offset int64, schema *arrow.Schema) (arrow.Record, error) {
	rec, err := DecodePayload(payload, rows, schema)
	if err != nil {
		return nil, corrupt(offset, err.Error())
	}
	return rec, nil
}

// DecodePayload returns the record of a verified payload, which is one Arrow message with that many rows.
func DecodePayload(payload []byte, rows int, schema *arrow.Schema) (arrow.Record, error) {
	rec, rest, err := DecodeMessage(payload, schema)
	if err == nil && (len(rest) > 0 || rec.NumRows() != int64(rows)) {
		return nil, errors.New("record batch does not agree with its frame")
	}
	return rec, err
}

// DecodeMessage returns the record of the encapsulated Arrow message that b begins with, and the bytes after it. The record's columns are
// views of b. The caller has verified a checksum of b: this only makes sure that every row can be read.
func DecodeMessage(b []byte, schema *arrow.Schema) (rec arrow.Record, rest []byte, err error) {
	// The checksum proves that these bytes were written, not that they fit this schema. If they don't, an index is out of range in the
	// metadata or in Arrow's constructors.
	defer func() {
		if p := recover(); p != nil {
			rec, rest, err = nil, nil, fmt.Errorf("record batch: %v", p)
		}
	}()
	metaLength := binary.LittleEndian.Uint32(b[4:])
	if binary.LittleEndian.Uint32(b) != continuation {
		return nil, nil, errors.New("no Arrow message")
	}
	meta, rest := b[8:8+uint64(metaLength)], b[8+uint64(metaLength):]
	m := arrowmeta.ParseMessage(meta)
	if m.Kind != arrowmeta.OfBatch || m.Version != metadataV5 || m.BodyBytes > int64(len(rest)) {
		return nil, nil, errors.New("an Arrow message that is not a record batch of this length")
	}
	rows := m.Header.GetInt64Slot(arrowmeta.SlotBatchRows, 0)
	if m.Header.Offset(arrowmeta.SlotBatchCompression) != 0 || rows < 0 || rows > math.MaxInt32 {
		return nil, nil, errors.New("a record batch that is compressed or has an impossible length")
	}
	l := loader{nodes: arrowmeta.Nodes(m.Header), buffers: arrowmeta.Buffers(m.Header), body: rest[:m.BodyBytes]}
	columns := make([]arrow.Array, schema.NumFields())
	for i := range columns {
		columns[i] = array.MakeFromData(l.load(schema.Field(i).Type, int(rows)))
	}
	if len(l.nodes) != 0 || len(l.buffers) != 0 {
		return nil, nil, errors.New("more columns than the schema has")
	}
	return array.NewRecord(schema, columns, rows), rest[m.BodyBytes:], nil
}

// loader builds arrays over a record batch's body, depth first. It panics on what does not fit, so every row of the arrays that it returns
// can be read without further checks.
type loader struct {
	nodes   arrowmeta.Pairs
	buffers arrowmeta.Pairs
	body    []byte
}

// load builds the next array, which must have the given length.
func (l *loader) load(dt arrow.DataType, length int) arrow.ArrayData {
	nodeLength, nulls := l.nodes.Next()
	if nodeLength != int64(length) || length > math.MaxInt32 || nulls < 0 || nulls > nodeLength {
		panic(fmt.Sprintf("%s column of %d rows and %d nulls, the batch has %d rows", dt, nodeLength, nulls, length))
	}
	valid := l.buffer()
	if nulls == 0 {
		valid = nil
	} else {
		atLeast(valid, bitutil.BytesForBits(nodeLength))
	}
	buffers := []*memory.Buffer{valid}
	var children []arrow.ArrayData
	switch dt := dt.(type) {
	case *arrow.BooleanType:
		buffers = append(buffers, atLeast(l.buffer(), bitutil.BytesForBits(nodeLength)))
	case *arrow.StringType, *arrow.BinaryType:
		offsets, end := l.offsets(length)
		buffers = append(buffers, offsets, atLeast(l.buffer(), end))
	case *arrow.ListType:
		offsets, end := l.offsets(length)
		buffers = append(buffers, offsets)
		children = append(children, l.load(dt.Elem(), int(end)))
	case *arrow.FixedSizeListType:
		children = append(children, l.load(dt.Elem(), length*int(dt.Len())))
	case *arrow.StructType:
		for _, f := range dt.Fields() {
			children = append(children, l.load(f.Type, length))
		}
	case *arrow.DictionaryType:
		panic("dictionary column")
	case arrow.FixedWidthDataType:
		buffers = append(buffers, atLeast(l.buffer(), nodeLength*int64(dt.Bytes())))
	default:
		panic(fmt.Sprintf("column type %s", dt))
	}
	return array.NewData(dt, length, buffers, children, int(nulls), 0)
}

// buffer returns the next buffer of the body.
func (l *loader) buffer() *memory.Buffer {
	offset, length := l.buffers.Next()
	if offset < 0 || length < 0 || offset > int64(len(l.body)) || length > int64(len(l.body))-offset {
		panic(fmt.Sprintf("buffer of %d bytes at %d in a body of %d", length, offset, len(l.body)))
	}
	return memory.NewBufferBytes(l.body[offset : offset+length : offset+length])
}

// offsets returns the next buffer of length+1 offsets, which must start at zero and never decrease, and the last of them.
func (l *loader) offsets(length int) (*memory.Buffer, int64) {
	b := l.buffer()
	if length == 0 && b.Len() == 0 {
		return b, 0
	}
	atLeast(b, int64(length+1)*4)
	values := arrow.Int32Traits.CastFromBytes(b.Bytes())[:length+1]
	last := int32(0)
	falls := values[0]
	for _, v := range values {
		falls |= v | (v - last) // negative once an offset is negative or smaller than the one before
		last = v
	}
	if falls < 0 || values[0] != 0 {
		panic("decreasing offsets")
	}
	return b, int64(last)
}

// atLeast returns b, which must have at least n bytes.
func atLeast(b *memory.Buffer, n int64) *memory.Buffer {
	if int64(b.Len()) < n {
		panic(fmt.Sprintf("buffer of %d bytes, needed are %d", b.Len(), n))
	}
	return b
}
