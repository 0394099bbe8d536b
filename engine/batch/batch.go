// Package batch converts between Go records and Arrow batches, for a format of your own. A reader collects its records
// in a [Builder], and a writer gets them from a [Decoder]. See docs/reference/formats.md#a-format-of-your-own.
//
// A struct has a column for each field. Any other record has one column, named "value".
package batch

import "fletch/internal/base/data/batch"

// Codec moves records of type T to Arrow columns and back. Its methods are Schema, NewBuilder, which takes the
// Allocator of the task, NewDecoder and Rows. See go doc fletch/internal/base/data/batch.Codec.
type Codec[T any] = batch.Codec[T]

// RowCodec is a Codec without the type of its records, as source.Codec and engine.Source take it. Of its methods, only
// Schema is an API.
type RowCodec = batch.RowCodec

// CodecOf returns the codec of T. The error names the field whose type is not supported.
func CodecOf[T any]() (*Codec[T], error) { return batch.CodecOf[T]() }

// Builder collects records of type T as columns. Append adds copies of rows, and Len and Bytes measure those collected.
// Record returns them as a batch, which the caller must release, and resets the builder. Release drops them, and is all
// that may follow an error of Append.
type Builder[T any] = batch.Builder[T]

// Decoder decodes the rows of batches, one batch at a time. Reset points it at a batch, which must not be released
// while rows are read, and returns an error if that has other columns than T. Len is the number of its rows.
// Read(rows, from) decodes len(rows) of them, and panics if a type's methods or its codec refuse a value.
type Decoder[T any] = batch.Decoder[T]

// Pointed returns a function that counts the bytes that a record's strings, slices, pointers and maps point to. It
// returns nil for a type without any.
func Pointed[T any]() func(rec *T) int64 { return batch.Pointed[T]() }
