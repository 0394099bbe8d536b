package parquet

import (
	"encoding/binary"
	"math"
)

// encoder writes Thrift's compact protocol.
type encoder struct {
	data []byte
	last []int // the last field of each open struct
}

func (e *encoder) field(id int, typ byte) {
	last := &e.last[len(e.last)-1]
	if delta := id - *last; delta > 0 && delta < 16 {
		e.data = append(e.data, byte(delta)<<4|typ)
	} else {
		e.data = binary.AppendUvarint(append(e.data, typ), uint64(id)<<1)
	}
	*last = id
}

func (e *encoder) varint(v int64) { e.data = binary.AppendVarint(e.data, v) }

func (e *encoder) i32(id int, v int32) { e.field(id, thriftI32); e.varint(int64(v)) }
func (e *encoder) i64(id int, v int64) { e.field(id, thriftI64); e.varint(v) }

// i8 writes a number of one byte.
func (e *encoder) i8(id int, v int8) {
	e.field(id, thriftByte)
	e.data = append(e.data, byte(v))
}

func (e *encoder) bool(id int, v bool) {
	if v {
		e.field(id, thriftTrue)
	} else {
		e.field(id, thriftFalse)
	}
}

func (e *encoder) binary(id int, v []byte) {
	e.field(id, thriftBinary)
	e.bytes(v)
}

func (e *encoder) bytes(v []byte) {
	e.data = append(binary.AppendUvarint(e.data, uint64(len(v))), v...)
}

// structure writes a struct as a field.
func (e *encoder) structure(id int, fields func()) {
	e.field(id, thriftStruct)
	e.fields(fields)
}

// fields writes a struct without the head of a field: the outermost one, or an element of a list.
func (e *encoder) fields(fields func()) {
	e.last = append(e.last, 0)
	if fields != nil {
		fields()
	}
	e.last = e.last[:len(e.last)-1]
	e.data = append(e.data, 0)
}

// list writes a list of n elements as a field.
func (e *encoder) list(id int, typ byte, n int, element func(i int)) {
	e.field(id, thriftList)
	if n < 15 {
		e.data = append(e.data, byte(n)<<4|typ)
	} else {
		e.data = binary.AppendUvarint(append(e.data, 15<<4|typ), uint64(min(n, math.MaxInt32)))
	}
	for i := range n {
		element(i)
	}
}
