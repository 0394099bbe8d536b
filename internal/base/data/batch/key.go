package batch

import (
	"fmt"
	"math/bits"
	"reflect"
	"slices"
	"unsafe"
)

// Keyer normalises keys of type K: it encodes a key as bytes that compare as the keys do, so that one table, one sort and one hash serve
// every type. Equal keys have equal bytes: -0 is 0, all NaNs are the same and come last, a nil slice is an empty one, and a time is an
// instant.
//
// The encoding depends on the type. A bool is one byte. Integers are big-endian, signed ones with their sign bit flipped. Floats are the
// same, with all bits flipped if they are negative. A decimal is the number of its bytes that matter, followed by these. A time is its seconds
// and nanoseconds. An Optional is 0, or 1 and its value. A string or []byte that is the whole key is unchanged; within a key, its zero bytes
// become 0x00 0xff, and it ends with 0x00 0x01. A slice has 1 before each element and ends with 0. A pointer is like an Optional, and a map like
// the slice of its entries. A type that encodes itself is its text, after a rank that orders numbers by value.
type Keyer[K any] struct{ encoder RowKeyer }

// RowKeyer is a Keyer for keys of any type: see RowCodec.
type RowKeyer struct {
	keyPlan
	buf   []byte // of Normalise
	spans []span // of the keys in buf
}

// keyPlan is what the clones of a keyer share.
type keyPlan struct {
	kind   kind
	exact  bool
	offset uintptr // of the key from the addresses that the keyer gets
	code   keyCode
	part   keyCode   // of a key that others may follow
	layout keyLayout // of code
}

// kind selects the loops that know a key's representation.
type kind uint8

const (
	kindCoded  kind = iota // by its keyCode
	kindString             // a string's own bytes
	kindInt64              // eight bytes, sign bit flipped
	kindUint64             // eight bytes
	kindInt32              // four bytes, sign bit flipped
	kindUint32             // four bytes
)

// KeyerOf returns a keyer of K, whose Append and Decode may be called concurrently.
// The error says why K has no order and names the field.
func KeyerOf[K any]() (*Keyer[K], error) {
	e, err := RowKeyerOf(reflect.TypeFor[K]())
	if err != nil {
		return nil, err
	}
	return &Keyer[K]{encoder: e}, nil
}

// RowKeyerOf is KeyerOf without the type of the keys. The keyer is for one goroutine.
func RowKeyerOf(t reflect.Type) (RowKeyer, error) { return RowKeyerOfFields([]KeyField{{Type: t}}) }

// KeyField is a field of a record that belongs to the record's key.
type KeyField struct {
	Offset uintptr
	Type   reflect.Type
}

// RowKeyerOfFields returns the keyer of a key that consists of fields of a record. Its methods take the address of the record. One field is
// encoded as a key of its type, several as a struct of them, and none as no bytes.
func RowKeyerOfFields(fields []KeyField) (RowKeyer, error) {
	p := keyPlan{exact: true}
	var all structCode
	for _, f := range fields {
		if _, err := RowCodecOf(f.Type); err != nil {
			return RowKeyer{}, fmt.Errorf("no order for a key: %w", err)
		}
		p.exact = p.exact && exact(f.Type)
		all = all.with(compileKey(f.Type, false), f.Offset)
	}
	p.code, p.part = all, all
	if len(fields) == 1 {
		t := fields[0].Type
		p.kind, p.offset, p.code, p.part = kindOf(t), fields[0].Offset, compileKey(t, true), compileKey(t, false)
	}
	p.layout = keyLayoutOf(p.code)
	return RowKeyer{keyPlan: p}, nil
}

func kindOf(t reflect.Type) kind {
	if isConverted(t) {
		return kindCoded
	}
	switch t.Kind() {
	case reflect.String:
		return kindString
	case reflect.Int, reflect.Int64:
		return kindInt64
	case reflect.Uint, reflect.Uint64:
		return kindUint64
	case reflect.Int32:
		return kindInt32
	case reflect.Uint32:
		return kindUint32
	default:
		return kindCoded
	}
}

// Clone returns another keyer of the same keys, for another goroutine.
func (e *RowKeyer) Clone() *RowKeyer { return &RowKeyer{keyPlan: e.keyPlan} }

// Append encodes key at the end of dst.
func (k *Keyer[K]) Append(dst []byte, key *K) []byte {
	return k.encoder.Append(dst, unsafe.Pointer(key))
}

// Rows returns the keyer without the type of its keys.
func (k *Keyer[K]) Rows() *RowKeyer { return &k.encoder }

// Append is like Keyer.Append.
func (e *RowKeyer) Append(dst []byte, key unsafe.Pointer) []byte {
	return e.code.encode(dst, unsafe.Add(key, e.offset))
}

// AppendPart encodes key at the end of dst so that another key may follow, as in an order by several columns. It may be called
// concurrently.
func (e *RowKeyer) AppendPart(dst []byte, key unsafe.Pointer) []byte {
	return e.part.encode(dst, unsafe.Add(key, e.offset))
}

// Decode returns the key that encoded represents. Its strings are views of encoded, which must not be modified afterwards.
func (k *Keyer[K]) Decode(encoded string) (key K) {
	k.encoder.DecodeAll([]string{encoded}, unsafe.Pointer(&key), 0)
	return key
}

// DecodeAll is Decode for several keys. The destinations are at first, first+stride, and so on, and must be zero.
func (e *RowKeyer) DecodeAll(encoded []string, first unsafe.Pointer, stride uintptr) {
	if len(encoded) == 0 {
		return
	}
	first = unsafe.Add(first, e.offset)
	if e.kind != kindString {
		e.layout.decode(encoded, first, stride)
		return
	}
	for i, key := range encoded {
		*(*string)(unsafe.Add(first, uintptr(i)*stride)) = key
	}
}

// Words is a normalised key in two machine words, with its hash. A key of at most 15 bytes is completely in them: its bytes in memory
// order, zeroes, and in the highest byte of Hi the length plus one. For a longer key Lo is the hash and Hi is LongTag. Hi is never zero.
type Words struct{ Lo, Hi, Hash uint64 }

// LongTag in the highest byte of Hi marks a key of more than 15 bytes.
const LongTag = 0xff << 56

// HashOf returns the hash of a key by its words.
func HashOf(lo, hi uint64) uint64 {
	if hi >= LongTag {
		return lo
	}
	return hashWords(lo, hi)
}

// Vector holds normalised keys. Normalise fills it.
type Vector struct {
	Words     []Words
	Long      []string // the bytes of each long key; undefined for a short one
	LongBytes int64    // of all long keys
}

func (v *Vector) resize(n int) {
	if v.LongBytes > 0 { // short keys do not overwrite them, and each may keep another batch in memory
		clear(v.Long)
	}
	if min(cap(v.Words), cap(v.Long)) < n {
		v.Words, v.Long = make([]Words, n), make([]string, n)
	}
	v.Words, v.Long, v.LongBytes = v.Words[:n], v.Long[:n], 0
}

// Spread makes the vector n keys long. Its keys move to the given places, which increase, and the other places get the empty key.
func (v *Vector) Spread(places []int32, n int) {
	v.Words, v.Long = slices.Grow(v.Words, n-len(places))[:n], slices.Grow(v.Long, n-len(places))[:n]
	empty, from := wordsOfString(""), len(places)-1
	for i := n - 1; i >= 0; i-- {
		if from >= 0 && int(places[from]) == i {
			v.Words[i], v.Long[i] = v.Words[from], v.Long[from]
			from--
		} else {
			v.Words[i] = empty
		}
	}
}

// Key returns the bytes of a key. They are a view of the vector, or of what the vector was filled from.
func (v *Vector) Key(i int) string {
	w := &v.Words[i]
	if w.Hi == LongTag {
		return v.Long[i]
	}
	return unsafe.String((*byte)(unsafe.Pointer(&w.Lo)), int(w.Hi>>56)-1)
}

// Normalise fills v with the n keys at base, base+stride, and so on. The contents of v are valid until the next call.
func (e *RowKeyer) Normalise(v *Vector, base unsafe.Pointer, stride uintptr, n int) {
	v.resize(n)
	if n == 0 {
		return
	}
	base = unsafe.Add(base, e.offset)
	switch e.kind {
	case kindString:
		v.strings(base, stride)
	case kindInt64:
		for i := range v.Words {
			v.Words[i] = wordsOf(uint64(*(*int64)(unsafe.Add(base, uintptr(i)*stride))) ^ 1<<63)
		}
	case kindUint64:
		for i := range v.Words {
			v.Words[i] = wordsOf(*(*uint64)(unsafe.Add(base, uintptr(i)*stride)))
		}
	case kindInt32:
		for i := range v.Words {
			v.Words[i] = wordsOfHalf(uint32(*(*int32)(unsafe.Add(base, uintptr(i)*stride))) ^ 1<<31)
		}
	case kindUint32:
		for i := range v.Words {
			v.Words[i] = wordsOfHalf(*(*uint32)(unsafe.Add(base, uintptr(i)*stride)))
		}
	default:
		if e.layout.integerBytes > 0 {
			e.integers(v, base, stride)
		} else {
			e.coded(v, base, stride)
		}
	}
}

// coded encodes all keys into one buffer before it makes views of the buffer, because the buffer moves while it grows.
func (e *RowKeyer) coded(v *Vector, base unsafe.Pointer, stride uintptr) {
	spans := slices.Grow(e.spans[:0], len(v.Words))[:len(v.Words)]
	buf, ok := e.layout.encode(e.buf, spans, base, stride)
	if !ok {
		buf = buf[:0]
		for i := range spans {
			start := len(buf)
			buf = e.code.encode(buf, unsafe.Add(base, uintptr(i)*stride))
			spans[i] = span{start, len(buf)}
		}
		buf = slices.Grow(buf, slack)
	}
	if e.spans = spans; cap(buf) <= maxKeptBytes {
		e.buf = buf
	}
	v.pack(unsafe.Pointer(unsafe.SliceData(buf)), spans)
}

// pack is like strings for keys in a buffer that has slack after each.
func (v *Vector) pack(buf unsafe.Pointer, spans []span) {
	words := v.Words[:len(spans)]
	for i, s := range spans {
		p, n := unsafe.Add(buf, s.start), s.end-s.start
		if n > 15 {
			v.setLong(i, unsafe.String((*byte)(p), n))
			continue
		}
		keep, w := &firstBytes[n&15], &words[i]
		lo, hi := load64(p)&keep[0], load64(unsafe.Add(p, 8))&keep[1]|uint64(n+1)<<56
		w.Lo, w.Hi, w.Hash = lo, hi, hashWords(lo, hi)
	}
}

func (v *Vector) setLong(i int, key string) {
	h := hashLong(key)
	v.Words[i], v.Long[i] = Words{h, LongTag, h}, key
	v.LongBytes += int64(len(key))
}

// wordsOf packs eight big-endian bytes.
func wordsOf(v uint64) Words {
	lo, hi := bits.ReverseBytes64(v), uint64(9)<<56
	return Words{lo, hi, hashWords(lo, hi)}
}

// wordsOfHalf packs four big-endian bytes.
func wordsOfHalf(v uint32) Words {
	lo, hi := uint64(bits.ReverseBytes32(v)), uint64(5)<<56
	return Words{lo, hi, hashWords(lo, hi)}
}
