package batch

import (
	"encoding/binary"
	"errors"
	"math"
	"time"
	"unsafe"

	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/slab"
	"fletch/internal/base/data/zerocopy"
	"fletch/internal/base/data/zone"
)

var errNotSerialized = errors.New("the bytes are not those of a serialized value")

// Deserializer turns Serialized values into records. Their strings are views of the bytes. Their slices and the
// targets of their pointers share chunks of memory with those of the records before and after. It is for one goroutine.
type Deserializer struct {
	codec *RowCodec
	steps []step
	slabs []*slab.Slab
	read  int // bytes, since the slabs' chunks began

	value    Serialized // its bytes are those that have not been read
	number   zone.Number
	location *time.Location // of number
}

// sharedBytes is about how many serialized bytes the records have that may share a chunk.
const sharedBytes = 64 << 10

// NewDeserializer returns a Deserializer for what a Serializer of the same codec has written.
func (c *RowCodec) NewDeserializer() *Deserializer {
	var compiler stepCompiler
	steps := compiler.record(c)
	return &Deserializer{codec: c, steps: steps, slabs: compiler.slabs, location: time.UTC}
}

// Read decodes a value to a zero record. It panics with a *ValueError if a type's methods or its codec refuse a value.
// The Deserializer can't be used after a panic.
func (d *Deserializer) Read(rec unsafe.Pointer, value Serialized) {
	if d.read >= sharedBytes {
		for _, s := range d.slabs {
			s.Separate()
		}
		d.read = 0
	}
	d.value = value
	d.read += len(value.Bytes)
	if d.decode(d.steps, rec); len(d.value.Bytes) > 0 {
		d.fail()
	}
}

func (d *Deserializer) fail() { panic(&ValueError{Type: d.codec.typ, Err: errNotSerialized}) }

// take returns the next n bytes.
func (d *Deserializer) take(n uint64) string {
	rest := d.value.Bytes
	if n > uint64(len(rest)) {
		d.fail()
	}
	d.value.Bytes = rest[n:]
	return rest[:n]
}

func (d *Deserializer) uvarint() uint64 {
	if rest := d.value.Bytes; len(rest) > 0 && rest[0] < 0x80 {
		d.value.Bytes = rest[1:]
		return uint64(rest[0])
	}
	v, n := binary.Uvarint(zerocopy.StringBytes(d.value.Bytes))
	if n <= 0 {
		d.fail()
	}
	d.value.Bytes = d.value.Bytes[n:]
	return v
}

// count reads what appendCount has appended. An element that has steps has at least one byte.
func (d *Deserializer) count(step *step) (n int, isNil bool) {
	v := d.uvarint()
	if v > math.MaxInt32 || len(step.inner) > 0 && v > uint64(len(d.value.Bytes))+1 {
		d.fail()
	}
	return int(v) - 1, v == 0
}

func (d *Deserializer) decode(steps []step, value unsafe.Pointer) {
	for i := range steps {
		step := &steps[i]
		switch p := unsafe.Add(value, step.offset); step.kind {
		case stepBytes:
			if bytes := d.take(uint64(step.size)); len(bytes) == 8 { // the most common size needs no call
				*(*[8]byte)(p) = [8]byte(zerocopy.StringBytes(bytes))
			} else {
				copy(unsafe.Slice((*byte)(p), step.size), bytes)
			}
		case stepText:
			if n := d.uvarint(); n > 0 { // an empty view would keep the bytes in memory
				*(*string)(p) = d.take(n)
			}
		case stepTime:
			*(*time.Time)(p) = d.time()
		case stepOptional:
			if d.uvarint() != 0 {
				d.decode(step.inner, step.optional.put(p))
			}
		case stepPointer:
			if d.uvarint() != 0 {
				target := step.slab.Take(1)
				d.decode(step.inner, target)
				*(*unsafe.Pointer)(p) = target
			}
		case stepArray:
			d.elements(step, p, step.count)
		case stepSlice:
			if n, isNil := d.count(step); !isNil {
				first := step.slab.Take(n)
				d.elements(step, first, n)
				*(*sliceHeader)(p) = sliceHeader{first, n, n} // an append must not run into the next slice
			}
		case stepMap:
			d.decodeMap(step, p)
		case stepConverted:
			d.decodeConverted(step, p)
		}
	}
}

func (d *Deserializer) elements(step *step, first unsafe.Pointer, n int) {
	if step.flat {
		bytes := d.take(uint64(n) * uint64(step.size))
		copy(unsafe.Slice((*byte)(first), len(bytes)), bytes)
		return
	}
	elements := layout.Values{First: first, Stride: step.size}
	for i := range n {
		d.decode(step.inner, elements.At(i))
	}
}

func (d *Deserializer) decodeMap(step *step, p unsafe.Pointer) {
	n, isNil := d.count(step)
	if isNil {
		return
	}
	step.entries.resize(n)
	d.elements(step, step.entries.list.data, n)
	step.entries.make(p, 0, n)
	step.entries.clear()
}

func (d *Deserializer) decodeConverted(step *step, p unsafe.Pointer) {
	var err error
	if c := step.place; c.Parse != nil {
		err = c.Parse(d.take(d.uvarint()), p)
	} else {
		d.decode(step.inner, step.stored)
		err = c.Decode(step.stored, p)
		step.converted.Clear(step.stored, 1)
	}
	if err != nil {
		panic(&ValueError{step.place.typ, step.place.field, err})
	}
}

func (d *Deserializer) time() time.Time {
	number := zone.UTC
	switch d.uvarint() {
	case inZone1:
		number = d.value.Zone1
	case inZone2:
		number = d.value.Zone2
	case inDefinedZone:
		var err error
		if number, err = zone.Parse(d.take(d.uvarint())); err != nil {
			d.fail()
		}
	}
	bytes := zerocopy.StringBytes(d.take(12))
	t := time.Unix(int64(binary.LittleEndian.Uint64(bytes)), int64(binary.LittleEndian.Uint32(bytes[8:])))
	if number == zone.UTC {
		return t.UTC()
	}
	if number != d.number {
		d.number, d.location = number, number.Location()
	}
	return t.In(d.location)
}
