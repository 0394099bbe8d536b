package batch

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"unsafe"
)

// Compact returns a keyer whose keys have the same order, but other bytes and hashes. It is faster for keys that may have more than 15
// bytes: signed integers take only the bytes that matter, so that most such keys fit into their Words, and a string in a struct of its own is not copied.
func (e *RowKeyer) Compact() RowKeyer {
	p, fields := e.keyPlan, e.layout.fields
	if p.kind != kindCoded || len(fields) == 0 || p.layout.integerBytes > 0 && p.layout.integerBytes < 16 {
		return RowKeyer{keyPlan: p}
	}
	if len(fields) == 1 && fields[0].kind == fieldText {
		p.kind, p.offset, p.code, p.part = kindString, p.offset+fields[0].offset, textCode{whole: true}, textCode{}
	} else if size := p.code.size(); size == 0 || size > 15 {
		var code structCode
		for _, f := range fields {
			code = code.with(compactCode(f.code), f.offset)
		}
		p.code = code
	}
	p.layout = keyLayoutOf(p.code)
	return RowKeyer{keyPlan: p}
}

func compactCode(code keyCode) keyCode {
	o, optional := code.(optionalCode)
	if !optional {
		o.value = code
	}
	if number, ok := o.value.(intCode); ok && number.signed && number.bytes >= 4 {
		return varintCode{wide: number.bytes == 8, valid: o.validOffset}
	}
	return code
}

// varintCode holds an int32 or an int64 as a decimal is held: a byte for its sign and length, and the bytes that matter. If the integer is in an
// Optional, a zero byte stands for no value.
type varintCode struct {
	wide  bool
	valid uintptr // the offset of the Optional's flag, or zero
}

const maxVarintBytes = 9

func (varintCode) size() int { return 0 }

func (c varintCode) encode(dst []byte, p unsafe.Pointer) []byte {
	dst = slices.Grow(dst, maxVarintBytes)
	spans := [1]span{{end: len(dst)}}
	c.put(keyColumn{buf: unsafe.Pointer(unsafe.SliceData(dst)), first: p}, spans[:])
	return dst[:spans[0].end]
}

// put appends a value to each key.
func (c varintCode) put(column keyColumn, spans []span) {
	for i := range spans {
		from, to := column.at(i), (*[maxVarintBytes]byte)(unsafe.Add(column.buf, spans[i].end))
		v := int64(*(*int32)(from))
		if c.wide {
			v = *(*int64)(from)
		}
		n := (bits.Len64(uint64(v^v>>63)<<1|1) + 6) >> 3
		to[0] = byte(int64(0x80+n) ^ v>>63)
		binary.BigEndian.PutUint64(to[1:], uint64(v)<<((64-8*n)&63))
		if c.valid != 0 && !*(*bool)(unsafe.Add(from, c.valid)) {
			to[0], n = 0, 0
		}
		spans[i].end += 1 + n
	}
}

func (c varintCode) decode(src []byte, p unsafe.Pointer) []byte {
	if src[0] == 0 {
		return src[1:]
	}
	v := int64(src[0]>>7) - 1 // the sign
	n := int((src[0] ^ byte(v)) & 0x7f)
	for _, b := range src[1 : 1+n] {
		v = v<<8 | int64(b)
	}
	if c.valid != 0 {
		*(*bool)(unsafe.Add(p, c.valid)) = true
	}
	if c.wide {
		*(*int64)(p) = v
	} else {
		*(*int32)(p) = int32(v)
	}
	return src[1+n:]
}
