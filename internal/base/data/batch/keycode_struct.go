package batch

import (
	"encoding/binary"
	"math/bits"
	"reflect"
	"slices"
	"unsafe"

	"fletch/internal/base/data/zerocopy"
)

// structCode holds the fields of a struct, one after the other, and those of structs and short arrays within it. Its loops work on strings
// and integers themselves, as a call for each field would take longer than the work.
type structCode []fieldCode

type fieldCode struct {
	kind   fieldKind
	offset uintptr
	flip   uint64 // the sign bit of a signed integer
	code   keyCode
}

// fieldKind selects the code of a field.
type fieldKind uint8

const (
	fieldOther fieldKind = iota // its keyCode
	fieldText                   // a string
	field4                      // an integer of 4 bytes
	field8                      // an integer of 8 bytes
)

func compileStruct(t reflect.Type) (code structCode) {
	for f := range t.Fields() {
		if !skipped(f) {
			code = code.with(compileKey(f.Type, false), f.Offset)
		}
	}
	return code
}

// with appends a field.
func (c structCode) with(code keyCode, offset uintptr) structCode {
	f := fieldCode{offset: offset, code: code}
	switch own := code.(type) {
	case structCode:
		for _, inner := range own {
			c = c.with(inner.code, offset+inner.offset)
		}
		return c
	case arrayCode:
		if 0 < own.n && own.n <= 16 {
			for i := range uintptr(own.n) {
				c = c.with(own.element, offset+i*own.stride)
			}
			return c
		}
	case textCode:
		if !own.slice {
			f.kind = fieldText
		}
	case intCode:
		if own.signed {
			f.flip = 1 << (8*own.bytes - 1)
		}
		switch own.bytes {
		case 4:
			f.kind = field4
		case 8:
			f.kind = field8
		}
	}
	return append(c, f)
}

func (c structCode) size() (bytes int) {
	for _, f := range c {
		n := f.code.size()
		if n == 0 {
			return 0
		}
		bytes += n
	}
	return bytes
}

func (c structCode) encode(dst []byte, p unsafe.Pointer) []byte {
	for i := range c {
		f := &c[i]
		at := unsafe.Add(p, f.offset)
		switch f.kind {
		case fieldText:
			dst = appendText(dst, *(*string)(at))
		case field4:
			dst = binary.BigEndian.AppendUint32(dst, *(*uint32)(at)^uint32(f.flip))
		case field8:
			dst = binary.BigEndian.AppendUint64(dst, *(*uint64)(at)^f.flip)
		default:
			dst = f.code.encode(dst, at)
		}
	}
	return dst
}

func (c structCode) decode(src []byte, p unsafe.Pointer) []byte {
	for i := range c {
		f := &c[i]
		at := unsafe.Add(p, f.offset)
		switch f.kind {
		case fieldText:
			n := beforeZero(src)
			if n == 0 || src[n+1] != 1 {
				src = f.code.decode(src, at)
				continue
			}
			*(*string)(at) = zerocopy.String(src[:n])
			src = src[n+2:]
		case field4:
			*(*uint32)(at) = binary.BigEndian.Uint32(src) ^ uint32(f.flip)
			src = src[4:]
		case field8:
			*(*uint64)(at) = binary.BigEndian.Uint64(src) ^ f.flip
			src = src[8:]
		default:
			src = f.code.decode(src, at)
		}
	}
	return src
}

// textEnd is the end mark of a text within a key, in memory order.
const textEnd = 0x0100

// appendText does what textCode does for a text within a key. It copies a short text by two words that may overlap.
func appendText(dst []byte, s string) []byte {
	const short = 16
	n, at := len(s), len(dst)
	if n < 4 || n > short {
		return textCode{}.encode(dst, unsafe.Pointer(&s))
	}
	if cap(dst)-at < short+2 {
		dst = slices.Grow(dst, short+2)
	}
	p, to := unsafe.Pointer(unsafe.StringData(s)), dst[at:at+n+2]
	if n >= 8 {
		first, last := load64(p), load64(unsafe.Add(p, n-8))
		if zeroBytes(first)|zeroBytes(last) != 0 {
			return textCode{}.encode(dst, unsafe.Pointer(&s))
		}
		binary.LittleEndian.PutUint64(to, first)
		binary.LittleEndian.PutUint64(to[n-8:], last)
	} else {
		first, last := load32(p), load32(unsafe.Add(p, n-4))
		if zeroBytes(first|last<<32) != 0 {
			return textCode{}.encode(dst, unsafe.Pointer(&s))
		}
		binary.LittleEndian.PutUint32(to, uint32(first))
		binary.LittleEndian.PutUint32(to[n-4:], uint32(last))
	}
	binary.LittleEndian.PutUint16(to[n:], textEnd)
	return dst[:at+n+2]
}

// zeroBytes sets the top bit of the lowest zero byte of a word, and possibly those of higher bytes. It is zero if there is none.
func zeroBytes(w uint64) uint64 { return (w - 0x0101010101010101) &^ w & 0x8080808080808080 }

// beforeZero returns the number of bytes before the first zero, which must exist.
func beforeZero(b []byte) (n int) {
	for len(b)-n >= 8 {
		if zeroes := zeroBytes(binary.LittleEndian.Uint64(b[n:])); zeroes != 0 {
			return n + bits.TrailingZeros64(zeroes)/8
		}
		n += 8
	}
	for b[n] != 0 {
		n++
	}
	return n
}
