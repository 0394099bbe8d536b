// Package batch converts between Go records and Arrow batches, for a format of your own. A reader collects its records
// in a [Builder], and a writer gets them from a [Decoder]. See docs/reference/formats.md#a-format-of-your-own.
//
// A struct has a column for each field. Any other record has one column, named "value".
package batch

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/batch"
)

// Codec moves records of type T to Arrow columns and back.
type Codec[T any] struct{ codec *batch.Codec[T] }

// RowCodec is a Codec without the type of its records, as source.Codec and engine.Source take it. Of its methods, only
// Schema is an API.
type RowCodec = batch.RowCodec

// CodecOf returns the codec of T. The error names the field whose type is not supported.
func CodecOf[T any]() (*Codec[T], error) {
	codec, err := batch.CodecOf[T]()
	if err != nil {
		return nil, err
	}
	return &Codec[T]{codec}, nil
}

// Schema returns the columns of a record.
func (c *Codec[T]) Schema() *arrow.Schema { return c.codec.Schema() }

// Rows returns the codec without the type of its records.
func (c *Codec[T]) Rows() *RowCodec { return c.codec.Rows() }

// Builder collects records of type T as columns.
type Builder[T any] struct{ builder *batch.Builder[T] }

// NewBuilder returns an empty builder whose columns are allocated from mem, which is the Allocator of the task.
func (c *Codec[T]) NewBuilder(mem memory.Allocator) *Builder[T] {
	return &Builder[T]{c.codec.NewBuilder(mem)}
}

// Append adds rows, which are copied. After an error the builder holds a part of them and can only be released.
func (b *Builder[T]) Append(rows []T) error { return b.builder.Append(rows) }

// Len returns the number of rows collected.
func (b *Builder[T]) Len() int { return b.builder.Len() }

// Bytes returns the size of the rows collected.
func (b *Builder[T]) Bytes() int { return b.builder.Bytes() }

// Record returns the collected rows as a batch, which the caller must release, and resets the builder.
func (b *Builder[T]) Record() arrow.Record { return b.builder.Record() }

// Release drops what has been collected.
func (b *Builder[T]) Release() { b.builder.Release() }

// Decoder decodes the rows of batches, one batch at a time.
type Decoder[T any] struct{ decoder *batch.Decoder[T] }

// NewDecoder returns a decoder without a batch.
func (c *Codec[T]) NewDecoder() *Decoder[T] { return &Decoder[T]{c.codec.NewDecoder()} }

// Reset points the decoder at a batch, which must not be released while rows are read. It returns an error if the batch
// has other columns than T.
func (d *Decoder[T]) Reset(rec arrow.Record) error { return d.decoder.Reset(rec) }

// Len returns the number of rows of the current batch.
func (d *Decoder[T]) Len() int { return d.decoder.Len() }

// Read decodes len(rows) rows, beginning at row from. It panics if a type's methods or its codec refuse a value.
func (d *Decoder[T]) Read(rows []T, from int) { d.decoder.Read(rows, from) }

// Pointed returns a function that counts the bytes that a record's strings, slices, pointers and maps point to. It
// returns nil for a type without any.
func Pointed[T any]() func(rec *T) int64 { return batch.Pointed[T]() }
