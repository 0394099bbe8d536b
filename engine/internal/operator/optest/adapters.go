package optest

import (
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/base/data/batch"
)

// Operators take records by their addresses. These adapters let tests use Go types, as package engine does for jobs.

// Must returns v, and panics if there is an error.
func Must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// TypeFor returns the type of records of type T.
func TypeFor[T any]() *exec.Type { return Must(exec.TypeOf(reflect.TypeFor[T]())) }

// TypeOf returns the type of a codec's records.
func TypeOf[T any](codec *batch.Codec[T]) *exec.Type { return exec.TypeWith(codec.Rows()) }

// Consuming returns the stream that calls f with each record, until f returns false.
func Consuming[T any](f func(T) bool) exec.Stream {
	return exec.Stream{Consume: func(v exec.Vector) bool {
		for _, rec := range unsafe.Slice((*T)(v.First), len(v.Rows)) {
			if !f(rec) {
				return false
			}
		}
		return true
	}}
}

// Send feeds records to a stream in vectors. It returns false if the stream wants no more.
func Send[T any](to exec.Stream, recs ...T) bool {
	for some := range slices.Chunk(recs, exec.VectorRows) {
		if !to.Consume(exec.NewVector(unsafe.Pointer(&some[0]), len(some))) {
			return false
		}
	}
	return true
}

// SortKey returns key as a key of records that are given by their addresses.
func SortKey[T any](key func(dst []byte, rec *T) []byte) exec.SortKey {
	return func(dst []byte, rec unsafe.Pointer) []byte { return key(dst, (*T)(rec)) }
}

// ReadSideInput returns the records of a side input.
func ReadSideInput[T any](t *exec.Task, exchange int, codec *batch.Codec[T]) []T {
	all := exec.ReadSideInput(t, exchange, TypeOf(codec))
	return unsafe.Slice((*T)(all.First), all.Len)
}

// SideOf returns the input whose records are the KVs of a codec.
func SideOf[K, V any](codec *batch.Codec[batch.KV[K, V]]) *keyed.Side {
	return Must(keyed.NewSide(TypeOf(codec), []batch.KeyField{{Type: reflect.TypeFor[K]()}}, nil))
}

// CodecOf returns the codec of T.
func CodecOf[T any]() *batch.Codec[T] { return Must(batch.CodecOf[T]()) }

// KeyerOf returns the keyer of K.
func KeyerOf[K any]() *batch.Keyer[K] { return Must(batch.KeyerOf[K]()) }

// NormalisedCodec returns the codec of the accumulators that cross a shuffle with their normalised keys.
func NormalisedCodec[K, A any]() *batch.Codec[batch.KV[string, A]] {
	return Must(batch.Normalised[K, A]())
}
