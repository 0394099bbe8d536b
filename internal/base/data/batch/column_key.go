package batch

import (
	"reflect"
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// Normalised returns the codec of records whose keys are normalised: a key of type K is the string of its bytes, as a Keyer encodes them.
// An operator that has encoded its keys hands them on in this form. The next one neither decodes nor encodes them, and its code is the same
// for all types of keys.
//
// If all keys take the same number of bytes, and at most eight, the first column is a Uint64 with the bytes in memory order, followed by
// zeroes. Otherwise it is Binary.
func Normalised[K, V any]() (*Codec[KV[string, V]], error) {
	c, err := RowCodecOf(reflect.TypeFor[KV[string, V]]())
	if err != nil {
		return nil, err
	}
	return &Codec[KV[string, V]]{c.normalised(compileKey(reflect.TypeFor[K](), true))}, nil
}

// NormalisedRows is Normalised without types. rows is a struct with the fields Key, a string, and Value.
// Its times keep their zones: see RowCodec.WithZones.
func NormalisedRows(keyer *RowKeyer, rows reflect.Type) (*RowCodec, error) {
	c, err := RowCodecOf(rows)
	if err != nil {
		return nil, err
	}
	return c.WithZones().normalised(keyer.code), nil
}

// normalised returns the codec whose first field has keys that code has encoded.
func (c *RowCodec) normalised(code keyCode) *RowCodec {
	fields := slices.Clone(c.fields)
	fields[0].column = longKeyColumn{}
	if size := code.size(); size > 0 && size <= 8 {
		fields[0].column = shortKeyColumn{size}
	}
	out := &RowCodec{typ: c.typ, schema: arrow.NewSchema(describe(fields), nil), fields: fields, size: c.size, converts: c.converts}
	if c.unsorted != nil {
		out.unsorted = c.unsorted.normalised(code)
		out.unsorted.schema = out.schema
	}
	return out
}

// HasShortKeys reports whether the first field is a string that views a Uint64 column.
func (c *RowCodec) HasShortKeys() bool {
	if len(c.fields) == 0 {
		return false
	}
	_, short := c.fields[0].column.(shortKeyColumn)
	return short
}

// longKeyColumn holds keys of varying length.
type longKeyColumn struct{ stringColumn }

func (longKeyColumn) dataType() arrow.DataType { return arrow.BinaryTypes.Binary }
func (longKeyColumn) appender(mem memory.Allocator) appender {
	return &stringAppender{varlen: newVarlen(mem), typ: arrow.BinaryTypes.Binary}
}

// shortKeyColumn holds keys that all have the same number of bytes, from 1 to 8.
type shortKeyColumn struct{ size int }

func (shortKeyColumn) dataType() arrow.DataType { return arrow.PrimitiveTypes.Uint64 }
func (shortKeyColumn) nullable() bool           { return false }
func (c shortKeyColumn) reader() reader         { return &shortKeyReader{size: c.size} }
func (c shortKeyColumn) appender(mem memory.Allocator) appender {
	return &shortKeyAppender{fixedAppender[uint64]{c.dataType(), buffer[uint64]{mem: mem}}, c.size}
}

type shortKeyAppender struct {
	fixedAppender[uint64]
	size int
}

func (a *shortKeyAppender) append(base unsafe.Pointer, stride uintptr, n int) error {
	out := a.values.extend(n)
	for i := range out {
		key := unsafe.Pointer(unsafe.StringData(*(*string)(unsafe.Add(base, uintptr(i)*stride))))
		if a.size == 8 {
			out[i] = load64(key)
			continue
		}
		var v [8]byte
		copy(v[:], unsafe.Slice((*byte)(key), a.size))
		out[i] = load64(unsafe.Pointer(&v))
	}
	return nil
}

// shortKeyReader makes keys that are views of the batch.
type shortKeyReader struct {
	fixedReader[uint64]
	size int
}

func (r *shortKeyReader) read(base unsafe.Pointer, stride uintptr, from, n int) {
	values := r.values[from:][:n]
	for i := range values {
		*(*string)(unsafe.Add(base, uintptr(i)*stride)) = unsafe.String((*byte)(unsafe.Pointer(&values[i])), r.size)
	}
}
