package parquet

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// The types of Thrift's compact protocol.
const (
	thriftTrue   = 1
	thriftFalse  = 2
	thriftByte   = 3
	thriftI32    = 5
	thriftI64    = 6
	thriftDouble = 7
	thriftBinary = 8
	thriftList   = 9
	thriftSet    = 10
	thriftMap    = 11
	thriftStruct = 12
)

// maxNesting is how deep structs and lists may be nested. Parquet's own metadata has fewer than ten levels.
const maxNesting = 32

var errShort = errors.New("it ends too early")

// decoder reads Thrift's compact protocol. After an error it returns zeros, and err has the first one.
type decoder struct {
	data  []byte
	at    int
	typ   byte // of the value that is read next
	depth int
	err   error
}

func (d *decoder) fail(err error) {
	if d.err == nil {
		d.err = err
		d.at = len(d.data)
	}
}

func (d *decoder) byte() byte {
	if d.at >= len(d.data) {
		d.fail(errShort)
		return 0
	}
	d.at++
	return d.data[d.at-1]
}

func (d *decoder) uvarint() uint64 {
	if d.at < len(d.data) && d.data[d.at] < 0x80 {
		d.at++
		return uint64(d.data[d.at-1])
	}
	v, n := binary.Uvarint(d.data[d.at:])
	if n <= 0 {
		d.fail(errShort)
		return 0
	}
	d.at += n
	return v
}

// want skips a value of an unexpected type, as Thrift's generated code does: some writers use field IDs for private extensions.
func (d *decoder) want(is bool) bool {
	if !is && d.err == nil {
		d.skip()
	}
	return is
}

func (d *decoder) int64() int64 {
	if d.typ == thriftByte {
		return int64(int8(d.byte()))
	}
	if !d.want(d.typ > thriftByte && d.typ <= thriftI64) {
		return 0
	}
	v := d.uvarint()
	return int64(v>>1) ^ -int64(v&1)
}

func (d *decoder) int32() int32 {
	v := d.int64()
	if v != int64(int32(v)) {
		d.fail(fmt.Errorf("the number %d has more than 32 bits", v))
	}
	return int32(v)
}

// count reads a number that can't be negative.
func (d *decoder) count() int64 {
	v := d.int64()
	if v < 0 {
		d.fail(fmt.Errorf("a size or an offset is %d", v))
	}
	return v
}

func (d *decoder) bool() bool {
	return d.want(d.typ == thriftTrue || d.typ == thriftFalse) && d.typ == thriftTrue
}

// binary returns a part of the data.
func (d *decoder) binary() []byte {
	if !d.want(d.typ == thriftBinary) {
		return nil
	}
	n := d.uvarint()
	if n > uint64(len(d.data)-d.at) {
		d.fail(errShort)
		return nil
	}
	d.at += int(n)
	return d.data[d.at-int(n) : d.at : d.at]
}

// structure calls field for each field of a struct, and skips the values that field does not read.
func (d *decoder) structure(field func(id int)) {
	if !d.want(d.typ == thriftStruct) || !d.enter() {
		return
	}
	id := 0
	for d.err == nil {
		head := d.byte()
		if head == 0 {
			break
		}
		d.typ = head & 15
		if delta := int(head >> 4); delta != 0 {
			id += delta
		} else {
			v := d.uvarint()
			id = int(int16(v>>1) ^ -int16(v&1))
		}
		start := d.at
		field(id)
		if d.at == start { // a bool has no bytes of its own, but skipping it again does nothing
			d.skip()
		}
	}
	d.depth--
}

// list calls element for each element of a list. Each takes at least a byte, so their number is limited by the data.
func (d *decoder) list(element func()) {
	if !d.want(d.typ == thriftList || d.typ == thriftSet) || !d.enter() {
		return
	}
	head := d.byte()
	n := uint64(head >> 4)
	if n == 15 {
		n = d.uvarint()
	}
	if n > uint64(len(d.data)-d.at) {
		d.fail(errShort)
	}
	for ; n > 0 && d.err == nil; n-- {
		d.element(head & 15)
		element()
	}
	d.depth--
}

func (d *decoder) enter() bool {
	d.depth++
	if d.depth > maxNesting {
		d.fail(errors.New("its values are nested too deep"))
	}
	return d.err == nil
}

// skip reads over a value.
func (d *decoder) skip() {
	switch d.typ {
	case thriftTrue, thriftFalse:
	case thriftByte:
		d.byte()
	case thriftByte + 1, thriftI32, thriftI64:
		d.uvarint()
	case thriftDouble:
		if len(d.data)-d.at < 8 {
			d.fail(errShort)
			return
		}
		d.at += 8
	case thriftBinary:
		d.binary()
	case thriftList, thriftSet:
		d.list(d.skip)
	case thriftMap:
		d.skipMap()
	case thriftStruct:
		d.structure(func(int) {})
	default:
		d.fail(fmt.Errorf("a value has the unknown type %d", d.typ))
	}
}

func (d *decoder) skipMap() {
	n := d.uvarint()
	if n == 0 || !d.enter() {
		return
	}
	types := d.byte()
	if n > uint64(len(d.data)-d.at) {
		d.fail(errShort)
	}
	for ; n > 0 && d.err == nil; n-- {
		d.element(types >> 4)
		d.skip()
		d.element(types & 15)
		d.skip()
	}
	d.depth--
}

// element sets the type of an element of a list or a map. A bool among them has a byte of its own.
func (d *decoder) element(typ byte) {
	d.typ = typ
	if typ == thriftTrue || typ == thriftFalse {
		d.typ = thriftFalse
		if d.byte() == 1 {
			d.typ = thriftTrue
		}
	}
}
