package batch

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"
	"time"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"fletch/internal/base/data/zerocopy"
)

// keyLayout encodes and decodes a vector of keys a field at a time, so that each loop knows its type and makes no calls. The bytes are those of
// the keyCode that it was made from.
type keyLayout struct {
	fields structCode
	texts  []uintptr // the offsets of the strings
	room   int       // that a key needs besides the bytes of its strings, with slack; zero if that has no bound

	integerBytes int // of a key that has only integers; otherwise zero
}

// span is the place of a key in a buffer. While the key is encoded, its next field goes to end.
type span struct{ start, end int }

// slack is the number of spare bytes after each key, which lets the loops load and store whole words.
const slack = 16

func keyLayoutOf(code keyCode) keyLayout {
	l := keyLayout{fields: structCode(nil).with(code, 0), room: slack}
	for _, f := range l.fields {
		n := mostBytes(f.code)
		if f.kind == fieldText {
			l.texts, n = append(l.texts, f.offset), 2
		} else if isOptionalText(f.code) {
			l.texts, n = append(l.texts, f.offset), 3
		}
		if n == 0 {
			return keyLayout{fields: l.fields}
		}
		l.room += n
	}
	if !slices.ContainsFunc(l.fields, func(f fieldCode) bool { _, ok := f.code.(intCode); return !ok }) {
		l.integerBytes = l.room - slack
	}
	return l
}

func isOptionalText(code keyCode) bool {
	o, _ := code.(optionalCode)
	text, ok := o.value.(textCode)
	return ok && !text.slice
}

// mostBytes returns the greatest size of a value, or zero if there is none.
func mostBytes(code keyCode) int {
	switch c := code.(type) {
	case varintCode:
		return maxVarintBytes
	case decimalCode:
		return 17
	case optionalCode:
		if n := mostBytes(c.value); n > 0 {
			return 1 + n
		}
	}
	return code.size()
}

// encode encodes a key for each span into buf, or into a larger buffer, and returns the buffer. ok is false if it can't tell the room that
// the keys need, as for slices and for strings with zero bytes.
func (l *keyLayout) encode(buf []byte, spans []span, base unsafe.Pointer, stride uintptr) (_ []byte, ok bool) {
	if l.room == 0 {
		return buf, false
	}
	size := l.place(spans, base, stride)
	buf = slices.Grow(buf[:0], size)[:size]
	for i := range l.fields {
		f := &l.fields[i]
		c := keyColumn{unsafe.Pointer(unsafe.SliceData(buf)), unsafe.Add(base, f.offset), stride}
		switch {
		case f.kind == fieldText:
			ok = c.putTexts(spans, 0)
		case isOptionalText(f.code):
			ok = c.putTexts(spans, f.code.(optionalCode).validOffset)
		default:
			c.put(f, buf, spans)
			continue
		}
		if !ok {
			return buf, false
		}
	}
	return buf, true
}

// place gives each key its room, and returns the sum.
func (l *keyLayout) place(spans []span, base unsafe.Pointer, stride uintptr) (size int) {
	texts, room := l.texts, l.room
	for i := range spans {
		spans[i] = span{size, size}
		size += room
		for _, offset := range texts {
			size += len(*(*string)(unsafe.Add(base, uintptr(i)*stride+offset)))
		}
	}
	return size
}

// keyColumn is one field of a vector of keys, and the buffer into which they are encoded.
type keyColumn struct {
	buf, first unsafe.Pointer
	stride     uintptr
}

func (c keyColumn) at(i int) unsafe.Pointer { return unsafe.Add(c.first, uintptr(i)*c.stride) }

// word appends the highest bytes of v to a key.
func (c keyColumn) word(s *span, v uint64, bytes int) {
	end := s.end
	binary.BigEndian.PutUint64((*[8]byte)(unsafe.Add(c.buf, end))[:], v)
	s.end = end + bytes
}

// put appends a field that is not a string to each key.
func (c keyColumn) put(f *fieldCode, buf []byte, spans []span) {
	switch code := f.code.(type) {
	case intCode:
		integerLoops[code.bytes].put(c, spans, f.flip)
	case varintCode:
		code.put(c, spans)
	case floatCode:
		for i := range spans {
			c.word(&spans[i], orderedBits(code.load(c.at(i))), 8)
		}
	case timeCode:
		for i := range spans {
			t := (*time.Time)(c.at(i))
			c.word(&spans[i], uint64(t.Unix())^1<<63, 8)
			c.word(&spans[i], uint64(t.Nanosecond())<<32, 4)
		}
	case decimalCode:
		for i := range spans {
			s, v := &spans[i], (*decimal128.Num)(c.at(i))
			if sign := v.HighBits(); sign == 0 || sign == -1 {
				n := (bits.Len64(v.LowBits()^uint64(sign)) + 7) >> 3
				c.word(s, uint64(int64(0x80+n)^sign)<<56, 1)
				c.word(s, v.LowBits()<<((64-8*n)&63), n)
			} else {
				s.end = len(code.encode(buf[:s.end], c.at(i)))
			}
		}
	default:
		for i := range spans {
			spans[i].end = len(code.encode(buf[:spans[i].end], c.at(i)))
		}
	}
}

// putTexts appends a string to each key. It returns false if one has a zero byte.
// If valid is not zero, the strings are in Optionals, whose flags have that offset.
func (c keyColumn) putTexts(spans []span, valid uintptr) bool {
	for i := range spans {
		s, end := *(*string)(c.at(i)), spans[i].end
		if valid != 0 {
			present := *(*bool)(unsafe.Add(c.at(i), valid))
			*(*bool)(unsafe.Add(c.buf, end)) = present
			if end++; !present {
				spans[i].end = end
				continue
			}
		}
		p, n, to := unsafe.Pointer(unsafe.StringData(s)), len(s), unsafe.Add(c.buf, end)
		spans[i].end = end + n + 2
		if n < 16 && canOverread(s) {
			lo, hi := overread(s)
			keep := &firstBytes[n&15]
			if zeroBytes(lo)&keep[0]|zeroBytes(hi)&keep[1] != 0 {
				return false
			}
			*(*uint64)(to), *(*uint64)(unsafe.Add(to, 8)) = lo, hi
		} else if n >= 16 && n <= 32 {
			last := unsafe.Add(p, n-16)
			head, tail := [2]uint64{load64(p), load64(unsafe.Add(p, 8))}, [2]uint64{load64(last), load64(unsafe.Add(last, 8))}
			if zeroBytes(head[0])|zeroBytes(head[1])|zeroBytes(tail[0])|zeroBytes(tail[1]) != 0 {
				return false
			}
			*(*[16]byte)(to), *(*[16]byte)(unsafe.Add(to, n-16)) = *(*[16]byte)(p), *(*[16]byte)(last)
		} else if n > 0 {
			if strings.IndexByte(s, 0) >= 0 {
				return false
			}
			copy(unsafe.Slice((*byte)(to), n), s)
		}
		*(*uint16)(unsafe.Add(to, n)) = textEnd
	}
	return true
}

// decode decodes keys to zero values. The integers with which they begin are at known places.
func (l *keyLayout) decode(encoded []string, first unsafe.Pointer, stride uintptr) {
	rest, from := l.fields, 0
	for ; len(rest) > 0; rest = rest[1:] {
		code, ok := rest[0].code.(intCode)
		if !ok {
			break
		}
		integerLoops[code.bytes].get(keyColumn{first: unsafe.Add(first, rest[0].offset), stride: stride}, encoded, from, rest[0].flip)
		from += code.bytes
	}
	for at := 0; len(rest) > 0 && at < len(encoded); at += decodedKeys {
		keys := keyColumn{first: unsafe.Add(first, uintptr(at)*stride), stride: stride}
		keys.getRest(rest, encoded[at:min(at+decodedKeys, len(encoded))], from)
	}
}

// decodedKeys is the most keys that getRest takes.
const decodedKeys = 64

// getRest decodes the fields that begin at a byte of each key. The column is that of the whole keys.
func (c keyColumn) getRest(fields structCode, encoded []string, from int) {
	var buffer [decodedKeys]int
	places := buffer[:len(encoded)]
	for i := range places {
		places[i] = from
	}
	for k := range fields {
		f := &fields[k]
		if f.kind == fieldText {
			keyColumn{first: unsafe.Add(c.first, f.offset), stride: c.stride}.getTexts(encoded, places)
			continue
		}
		for i, key := range encoded {
			rest := f.code.decode(zerocopy.StringBytes(key)[places[i]:], unsafe.Add(c.at(i), f.offset))
			places[i] = len(key) - len(rest)
		}
	}
}

// getTexts decodes a string at a place in each key, and advances the places.
func (c keyColumn) getTexts(encoded []string, places []int) {
	for i, key := range encoded {
		rest, n := key[places[i]:], 16
		if head := rest[:min(len(rest), 16)]; canOverread(head) { // a branch on the length would be unpredictable
			lo, hi := overread(head)
			n = bits.TrailingZeros64(zeroBytes(lo)) / 8
			n += n / 8 * (bits.TrailingZeros64(zeroBytes(hi)) / 8)
		}
		if n == 16 {
			n = strings.IndexByte(rest, 0)
		}
		if n > 0 && rest[n+1] == 1 {
			*(*string)(c.at(i)) = rest[:n]
			places[i] += n + 2
		} else { // it is empty, or has zero bytes
			places[i] = len(key) - len(textCode{}.decode(zerocopy.StringBytes(rest), c.at(i)))
		}
	}
}
