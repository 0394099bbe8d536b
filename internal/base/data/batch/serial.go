package batch

import (
	"reflect"
	"slices"
	"unsafe"

	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/slab"
	"fletch/internal/base/data/zone"
)

// Serialized is a value as one string of bytes, which only the job's own program can read: see
// docs/format/shuffle.md#serialized-values. Values with slices, maps or pointers are moved and held in this form if
// they are needed one at a time and in another order. In columns, each would take a call and a cache miss for each field.
type Serialized struct {
	Bytes string
	// The first two zones of the value's times, other than UTC. They have columns, so that a shuffle defines and
	// translates them. Any further zone is defined in Bytes.
	Zone1, Zone2 zone.Number
}

// Field returns the codec that serializes only one field of the records. The others keep their offsets.
func (c *RowCodec) Field(i int) *RowCodec {
	return &RowCodec{typ: c.typ, size: c.size, fields: c.fields[i : i+1], converts: c.converts}
}

// step is one part of a serialized value. Steps are compiled from the columns of a type, so both follow the same rules.
// They have scratch memory, so each Serializer and Deserializer has its own.
type step struct {
	kind   stepKind
	offset uintptr
	size   uintptr // of the bytes that are copied, or of an element
	count  int     // of an array's elements
	inner  []step  // of an element, an entry, a present value, or what a conversion stores
	flat   bool    // inner copies all bytes of an element

	slab      *slab.Slab   // for the elements of slices and the targets of pointers
	optional  sparseColumn // for its functions get and put
	entries   *mapEntries
	place     conversion
	converted *layout.Layout // of stored
	stored    unsafe.Pointer
}

type stepKind uint8

const (
	stepBytes stepKind = iota // adjacent numbers and bools
	stepText
	stepTime
	stepOptional
	stepPointer
	stepArray
	stepSlice
	stepMap
	stepConverted
)

// The first byte of a time says where its zone is.
const (
	inUTC = iota
	inZone1
	inZone2
	inDefinedZone
)

// stepCompiler makes the steps of one codec.
type stepCompiler struct {
	sorted bool // see NewSerializer
	slabs  []*slab.Slab
	times  int // so far

	// These are for fieldsOf.
	inside  []reflect.Type
	structs int // so far
}

func (c *stepCompiler) record(codec *RowCodec) []step {
	var whole column = structColumn{codec.fields}
	if codec.whole != nil {
		whole = convertedColumn{*codec.whole, whole}
	}
	return c.add(nil, whole, 0)
}

// add appends the steps of the value at an offset.
func (c *stepCompiler) add(steps []step, of column, offset uintptr) []step {
	switch of := of.(type) {
	case fixedWidth:
		return addBytes(steps, offset, of.width())
	case boolColumn:
		return addBytes(steps, offset, 1)
	case structColumn:
		for _, f := range of.fields {
			steps = c.add(steps, f.column, offset+f.offset)
		}
		return steps
	case convertedColumn:
		if fields, ok := c.fieldsOf(of.conversion); ok {
			c.inside = append(c.inside, of.typ)
			defer func() { c.inside = c.inside[:len(c.inside)-1] }()
			return c.add(steps, fields, offset)
		}
	}
	s := c.single(of)
	if s.kind == stepArray && s.flat {
		return addBytes(steps, offset, s.size*uintptr(s.count))
	}
	s.offset = offset
	return append(steps, s)
}

// fieldsOf returns the columns of convert.Conversion.Fields. It returns false if a value has to be converted: if it has
// no such fields, or is a part of itself. So is one whose many levels would take many steps to compile.
func (c *stepCompiler) fieldsOf(of conversion) (_ structColumn, ok bool) {
	const maxStructs = 64
	if of.Fields == nil || slices.Contains(c.inside, of.typ) || c.structs == maxStructs {
		return structColumn{}, false
	}
	c.structs++
	columns := compiler{record: of.typ, inside: map[reflect.Type]bool{}}
	var fields []field
	for _, f := range of.Fields {
		value, err := columns.column(f.Type, shuffled{})
		if err != nil {
			return structColumn{}, false
		}
		fields = append(fields, field{offset: f.Offset, column: value})
	}
	return structColumn{fields}, true
}

// addBytes extends the last step if no padding lies in between. Padding may differ between equal values.
func addBytes(steps []step, offset, size uintptr) []step {
	if n := len(steps); n > 0 && steps[n-1].kind == stepBytes && steps[n-1].offset+steps[n-1].size == offset {
		steps[n-1].size += size
		return steps
	}
	return append(steps, step{kind: stepBytes, offset: offset, size: size})
}

// single returns the step of a column that has exactly one.
func (c *stepCompiler) single(of column) step {
	switch of := of.(type) {
	case stringColumn:
		return step{kind: stepText}
	case timeColumn:
		c.times++
		return step{kind: stepTime}
	case binaryColumn:
		return c.allocating(stepSlice, reflect.TypeFor[byte](), fixedColumn[byte]{})
	case optionalColumn:
		return c.single(of.sparse())
	case sparseColumn:
		if of.pointee != nil {
			return c.allocating(stepPointer, of.pointee, of.value)
		}
		return step{kind: stepOptional, optional: of, inner: c.add(nil, of.value, 0)}
	case arrayColumn:
		s := c.elements(stepArray, of.size, of.element)
		s.count = of.n
		return s
	case listColumn:
		return c.allocating(stepSlice, of.slice.Elem(), of.element.column)
	case mapColumn:
		before := c.times
		s := c.elements(stepMap, of.maps.entry.Size, of.element.column)
		hasTimes := c.times > before // their order decides which zones are defined in the bytes
		s.entries, s.place = &mapEntries{mapType: of.maps, sorted: c.sorted || hasTimes}, of.place
		return s
	case convertedColumn:
		stored := layout.Of(of.As)
		inner := c.add(nil, of.column, 0)
		return step{kind: stepConverted, place: of.conversion, inner: inner, converted: stored, stored: stored.Make(1).First}
	}
	panic("batch: a column that no shuffle has can't be serialized")
}

// elements returns the step of adjacent values of a size.
func (c *stepCompiler) elements(kind stepKind, size uintptr, element column) step {
	inner := c.add(nil, element, 0)
	flat := len(inner) == 1 && inner[0].kind == stepBytes && inner[0].size == size
	return step{kind: kind, size: size, inner: inner, flat: flat}
}

// allocating is elements for values that decoding has to allocate.
func (c *stepCompiler) allocating(kind stepKind, t reflect.Type, element column) step {
	s := c.elements(kind, t.Size(), element)
	s.slab = slab.New(layout.Of(t), s.flat)
	c.slabs = append(c.slabs, s.slab)
	return s
}
