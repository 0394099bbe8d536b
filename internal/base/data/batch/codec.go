package batch

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"sync"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/convert"
)

// ErrTooLarge means that a batch cannot hold the records appended to it: a column of strings, bytes or lists ends at
// 2 GiB.
var ErrTooLarge = errors.New("a column of one batch would pass 2 GiB")

// ErrSchema means that a record's columns are not those of the type it is decoded to.
var ErrSchema = errors.New("the batch has another schema than its type")

// Codec moves records of type T to Arrow columns and back. Codec, Builder and Decoder are thin typed wrappers around RowCodec, RowBuilder
// and RowDecoder, which are not generic.
type Codec[T any] struct{ rows *RowCodec }

// RowCodec is a Codec for records of any type. It takes the address of the first of several contiguous records. Code that needs no more
// than this is compiled once, and not again for each type in each job.
type RowCodec struct {
	typ    reflect.Type
	schema *arrow.Schema
	fields []field
	size   uintptr // of a record in memory
	// whole converts a record to the struct that has the fields. It is nil if the record has them itself.
	whole       *conversion
	scalar      bool
	converts    bool
	zeroesNulls bool
	hasTimes    bool
	hasMaps     bool
	zoned       *RowCodec // see WithZones
	unsorted    *RowCodec // see Unsorted
}

// column compiles to the two sides of one Go type. Both see values at base, base+stride, ...
type column interface {
	dataType() arrow.DataType
	nullable() bool
	appender(mem memory.Allocator) appender
	reader() reader
}

// appender collects the values of one column.
type appender interface {
	// append adds the n values at base, base+stride, ...
	append(base unsafe.Pointer, stride uintptr, n int) error
	// bytes is the size of the values collected.
	bytes() int
	// take hands the collected values over as n Arrow values and starts again.
	take(n int) *array.Data
	// release drops the collected values.
	release()
}

// reader decodes one column.
type reader interface {
	// reset points the reader at arr, which has been checked to be of the column's type.
	reset(arr arrow.Array)
	// read decodes n values, beginning at row from, to base, base+stride, ...
	read(base unsafe.Pointer, stride uintptr, from, n int)
}

// codecs caches *RowCodec by the reflect.Type of the records.
var codecs sync.Map

// CodecOf returns the codec of T. The error names the field whose type is not supported.
func CodecOf[T any]() (*Codec[T], error) {
	c, err := RowCodecOf(reflect.TypeFor[T]())
	if err != nil {
		return nil, err
	}
	return &Codec[T]{c}, nil
}

// RowCodecOf is like CodecOf, for records that are given by their addresses.
func RowCodecOf(t reflect.Type) (*RowCodec, error) {
	if c, ok := codecs.Load(t); ok {
		return c.(*RowCodec), nil
	}
	c, err := compileRecord(t, shuffled{}, variant{})
	if err != nil {
		return nil, err
	}
	if c.hasTimes || c.hasMaps {
		c.zoned = c.as(variant{zones: true})
	}
	if c.hasMaps {
		c.zoned.unsorted = c.as(variant{zones: true, unsorted: true})
	}
	codecs.Store(t, c)
	return c, nil
}

// as returns a variant of the codec that RowCodecOf has compiled.
func (c *RowCodec) as(v variant) *RowCodec {
	other, _ := compileRecord(c.typ, shuffled{}, v) //nolint:errcheck // no variant has errors of its own
	other.schema = c.schema                         // batches are checked faster by its address
	return other
}

// RowCodecIn returns the codec of a type in the files of one of Fletch's formats.
func RowCodecIn(t reflect.Type, form convert.Form) (*RowCodec, error) {
	if _, err := RowCodecOf(t); err != nil { // forms rely on this
		return nil, err
	}
	return compileRecord(t, form, variant{})
}

// Schema returns the columns of a record.
func (c *Codec[T]) Schema() *arrow.Schema { return c.rows.schema }

// Rows returns the codec without the type of its records.
func (c *Codec[T]) Rows() *RowCodec { return c.rows }

// Schema is like Codec.Schema.
func (c *RowCodec) Schema() *arrow.Schema { return c.schema }

// Scalar reports whether the records are not structs, and so have the one column "value".
func (c *RowCodec) Scalar() bool { return c.scalar }

// Converts reports whether decoding may fail with a ValueError.
func (c *RowCodec) Converts() bool { return c.converts }

// ZeroesNulls reports whether a null may become a zero that is in no Optional, as in a sql.Null. Operators take that for a value.
func (c *RowCodec) ZeroesNulls() bool { return c.zeroesNulls }

// WithZones returns the codec with which the engine moves records, given that of RowCodecOf. Its times keep their
// zones. It has the same schema, but only a Decoder understands its batches, so they must not reach a format or a job.
func (c *RowCodec) WithZones() *RowCodec { return cmp.Or(c.zoned, c) }

// Unsorted returns the codec that leaves the entries of maps in any order, given that of WithZones. So equal records
// may get different bytes, though equally many. Any other codec is returned as it is.
func (c *RowCodec) Unsorted() *RowCodec { return cmp.Or(c.unsorted, c) }

// Size returns the bytes of a record in memory, without what it points to.
func (c *RowCodec) Size() int64 { return int64(c.size) }

// Builder collects records of type T as columns.
type Builder[T any] struct{ rows *RowBuilder }

// RowBuilder is a Builder for records of any type: see RowCodec.
type RowBuilder struct {
	codec  *RowCodec
	fields fieldAppenders
	whole  converter // see RowCodec.whole
	rows   int
}

// NewBuilder returns an empty builder whose columns are allocated from mem.
func (c *Codec[T]) NewBuilder(mem memory.Allocator) *Builder[T] {
	return &Builder[T]{c.rows.NewBuilder(mem)}
}

// NewBuilder is like Codec.NewBuilder.
func (c *RowCodec) NewBuilder(mem memory.Allocator) *RowBuilder {
	b := &RowBuilder{codec: c, fields: newFieldAppenders(c.fields, mem)}
	if c.whole != nil {
		b.whole.conversion = *c.whole
	}
	return b
}

// Append adds rows, which are copied. After an error the builder holds a part of them and can only be released.
func (b *Builder[T]) Append(rows []T) error {
	return b.rows.Append(unsafe.Pointer(unsafe.SliceData(rows)), len(rows))
}

// Append is like Builder.Append.
func (b *RowBuilder) Append(first unsafe.Pointer, n int) error {
	if n == 0 {
		return nil
	}
	if b.codec.whole != nil {
		return b.whole.encode(first, b.codec.size, n, b.appendFields)
	}
	return b.appendFields(first, b.codec.size, n)
}

func (b *RowBuilder) appendFields(first unsafe.Pointer, stride uintptr, n int) error {
	if err := b.fields.append(first, stride, n); err != nil {
		return err
	}
	b.rows += n
	return nil
}

// Len returns the number of rows collected.
func (b *Builder[T]) Len() int { return b.rows.rows }

// Len is like Builder.Len.
func (b *RowBuilder) Len() int { return b.rows }

// Bytes returns the size of the rows collected.
func (b *Builder[T]) Bytes() int { return b.rows.Bytes() }

// Bytes is like Builder.Bytes.
func (b *RowBuilder) Bytes() (n int) { return b.fields.bytes() }

// Record returns the collected rows as a record, which the caller must release, and resets the builder.
func (b *Builder[T]) Record() arrow.Record { return b.rows.Record() }

// Record is like Builder.Record.
func (b *RowBuilder) Record() arrow.Record {
	columns := make([]arrow.Array, len(b.fields.appenders))
	for i, f := range b.fields.appenders {
		data := f.take(b.rows)
		columns[i] = array.MakeFromData(data)
		data.Release()
	}
	rec := array.NewRecord(b.codec.schema, columns, int64(b.rows))
	for _, c := range columns {
		c.Release()
	}
	b.rows = 0
	return rec
}

// Release drops what has been collected.
func (b *Builder[T]) Release() { b.rows.Release() }

// Release is like Builder.Release.
func (b *RowBuilder) Release() {
	b.fields.release()
	b.rows = 0
}

// Decoder decodes the rows of Arrow records, one record at a time.
type Decoder[T any] struct{ rows *RowDecoder }

// RowDecoder is a Decoder for records of any type: see RowCodec.
type RowDecoder struct {
	codec  *RowCodec
	fields structReader
	whole  converter // see RowCodec.whole
	rows   int
}

// NewDecoder returns a decoder without a record.
func (c *Codec[T]) NewDecoder() *Decoder[T] { return &Decoder[T]{c.rows.NewDecoder()} }

// NewDecoder is like Codec.NewDecoder.
func (c *RowCodec) NewDecoder() *RowDecoder {
	d := &RowDecoder{codec: c, fields: newStructReader(c.fields)}
	if c.whole != nil {
		d.whole.conversion = *c.whole
	}
	return d
}

// Reset points the decoder at rec, which must not be released while rows are read. Strings read from it are views of its buffers.
func (d *Decoder[T]) Reset(rec arrow.Record) error { return d.rows.Reset(rec) }

// Reset is like Decoder.Reset.
func (d *RowDecoder) Reset(rec arrow.Record) error {
	if err := d.codec.check(rec); err != nil {
		return err
	}
	for i, f := range d.fields.readers {
		f.reset(rec.Column(i))
	}
	d.rows = int(rec.NumRows())
	return nil
}

// check compares names and types, and looks for nulls where there can be none.
func (c *RowCodec) check(rec arrow.Record) error {
	if !sameColumns(rec, c.schema) {
		return fmt.Errorf("%w: got %v, want %v", ErrSchema, rec.Schema(), c.schema)
	}
	for i, f := range c.schema.Fields() {
		if err := checkNulls(rec.Column(i), f, f.Name); err != nil {
			return err
		}
	}
	return nil
}

// checkNulls returns an error if a field, at path in its record, has nulls although its type has none. It doesn't check what is below a
// null, because that has no meaning.
func checkNulls(column arrow.Array, f arrow.Field, path string) error {
	if column.NullN() > 0 {
		if !f.Nullable {
			return fmt.Errorf("%w: column %q holds nulls; its type would have to be Optional", ErrSchema, path)
		}
		return nil
	}
	switch c := column.(type) {
	case *array.Struct:
		for i, child := range f.Type.(*arrow.StructType).Fields() {
			if err := checkNulls(c.Field(i), child, path+"."+child.Name); err != nil {
				return err
			}
		}
	case *array.List:
		return checkNulls(c.ListValues(), f.Type.(*arrow.ListType).ElemField(), path+".[]")
	case *array.FixedSizeList:
		return checkNulls(c.ListValues(), f.Type.(*arrow.FixedSizeListType).ElemField(), path+".[]")
	}
	return nil
}

// Len returns the number of rows of the current record.
func (d *Decoder[T]) Len() int { return d.rows.rows }

// Len is like Decoder.Len.
func (d *RowDecoder) Len() int { return d.rows }

// Read decodes len(rows) rows, beginning at row from. It panics with a *ValueError if a type's methods or its codec refuse a value.
func (d *Decoder[T]) Read(rows []T, from int) {
	d.rows.Read(unsafe.Pointer(unsafe.SliceData(rows)), from, len(rows))
}

// Read is like Decoder.Read.
func (d *RowDecoder) Read(first unsafe.Pointer, from, n int) {
	if n == 0 {
		return
	}
	if d.codec.whole != nil {
		d.whole.decode(first, d.codec.size, from, n, d.fields.read)
	} else {
		d.fields.read(first, d.codec.size, from, n)
	}
}
