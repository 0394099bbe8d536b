package batch

import (
	"encoding/binary"
	"slices"
	"time"
	"unsafe"

	"fletch/internal/base/data/gomap"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/zone"
)

// Serializer turns records into the bytes of Serialized values. It is for one goroutine.
type Serializer struct {
	codec  *RowCodec
	sorted bool
	steps  []step // nil during a call, so that one that fails leaves no used scratch memory behind
	coder  zone.Coder
	zones  [2]zone.Number // of the current record
}

// NewSerializer returns a Serializer. If sorted is set, equal records get equal bytes. Otherwise the entries of maps
// have any order, and only the number of bytes is equal.
func (c *RowCodec) NewSerializer(sorted bool) *Serializer {
	return &Serializer{codec: c, sorted: sorted}
}

// Append appends the bytes of a record to dst, and stores its zones in a value. It panics with a *ValueError if a
// type's methods or its codec refuse a value.
func (s *Serializer) Append(dst []byte, rec unsafe.Pointer, value *Serialized) []byte {
	steps := s.steps
	if steps == nil {
		steps = (&stepCompiler{sorted: s.sorted}).record(s.codec)
	}
	s.steps, s.zones = nil, [2]zone.Number{}
	dst = s.append(dst, steps, rec)
	s.steps = steps
	value.Zone1, value.Zone2 = s.zones[0], s.zones[1]
	return dst
}

func (s *Serializer) append(dst []byte, steps []step, value unsafe.Pointer) []byte {
	for i := range steps {
		step := &steps[i]
		switch p := unsafe.Add(value, step.offset); step.kind {
		case stepBytes:
			if step.size == 8 { // the most common size needs no call
				dst = binary.LittleEndian.AppendUint64(dst, load64(p))
			} else {
				dst = append(dst, unsafe.Slice((*byte)(p), step.size)...)
			}
		case stepText:
			text := *(*string)(p)
			dst = append(binary.AppendUvarint(dst, uint64(len(text))), text...)
		case stepTime:
			dst = s.appendTime(dst, (*time.Time)(p))
		case stepOptional:
			dst = s.appendIfPresent(dst, step, step.optional.get(p))
		case stepPointer:
			dst = s.appendIfPresent(dst, step, *(*unsafe.Pointer)(p))
		case stepArray:
			dst = s.appendElements(dst, step, p, step.count)
		case stepSlice:
			list := (*sliceHeader)(p)
			dst = s.appendElements(appendCount(dst, list.len, list.data == nil), step, list.data, list.len)
		case stepMap:
			dst = s.appendMap(dst, step, p)
		case stepConverted:
			dst = s.appendConverted(dst, step, p)
		}
	}
	return dst
}

// appendCount appends the length of a slice or a map.
func appendCount(dst []byte, n int, isNil bool) []byte {
	if isNil {
		return append(dst, 0)
	}
	return binary.AppendUvarint(dst, uint64(n)+1)
}

func (s *Serializer) appendIfPresent(dst []byte, step *step, value unsafe.Pointer) []byte {
	if value == nil {
		return append(dst, 0)
	}
	return s.append(append(dst, 1), step.inner, value)
}

func (s *Serializer) appendElements(dst []byte, step *step, first unsafe.Pointer, n int) []byte {
	if step.flat {
		return append(dst, unsafe.Slice((*byte)(first), uintptr(n)*step.size)...)
	}
	elements := layout.Values{First: first, Stride: step.size}
	for i := range n {
		dst = s.append(dst, step.inner, elements.At(i))
	}
	return dst
}

func (s *Serializer) appendMap(dst []byte, step *step, p unsafe.Pointer) []byte {
	if gomap.IsNil(p) {
		return appendCount(dst, 0, true)
	}
	if err := step.entries.add(p); err != nil {
		panic(&ValueError{step.place.typ, step.place.field, err})
	}
	list := step.entries.list
	dst = s.appendElements(appendCount(dst, list.len, false), step, list.data, list.len)
	step.entries.clear()
	return dst
}

func (s *Serializer) appendConverted(dst []byte, step *step, p unsafe.Pointer) []byte {
	var err error
	if c := step.place; c.Append != nil {
		start := len(dst)
		if dst, err = c.Append(append(dst, 0), p, s.sorted); err == nil {
			dst = putLength(dst, start)
		}
	} else if err = c.Encode(p, step.stored); err == nil {
		dst = s.append(dst, step.inner, step.stored)
		step.converted.Clear(step.stored, 1)
	}
	if err != nil {
		panic(&ValueError{step.place.typ, step.place.field, err})
	}
	return dst
}

// putLength replaces the byte at an index by the number of bytes after it, as a uvarint.
func putLength(dst []byte, at int) []byte {
	var space [binary.MaxVarintLen64]byte
	length := binary.AppendUvarint(space[:0], uint64(len(dst)-at-1))
	dst[at] = length[0]
	return slices.Insert(dst, at+1, length[1:]...)
}

func (s *Serializer) appendTime(dst []byte, t *time.Time) []byte {
	switch number := s.coder.NumberOf(t); {
	case number == zone.UTC:
		dst = append(dst, inUTC)
	case s.zones[0] == number || s.zones[0] == zone.UTC:
		s.zones[0] = number
		dst = append(dst, inZone1)
	case s.zones[1] == number || s.zones[1] == zone.UTC:
		s.zones[1] = number
		dst = append(dst, inZone2)
	default:
		definition := number.Definition()
		dst = append(binary.AppendUvarint(append(dst, inDefinedZone), uint64(len(definition))), definition...)
	}
	dst = binary.LittleEndian.AppendUint64(dst, uint64(t.Unix()))
	return binary.LittleEndian.AppendUint32(dst, uint32(t.Nanosecond()))
}
