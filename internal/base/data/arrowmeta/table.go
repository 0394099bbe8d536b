// Package arrowmeta reads the flatbuffers that describe Arrow's messages, which Arrow's library keeps internal. Its
// functions panic if a field is not within the metadata, and the callers turn that into an error.
package arrowmeta

import (
	"iter"

	flatbuffers "github.com/google/flatbuffers/go"
)

// Root returns the outermost table of a flatbuffer.
func Root(data []byte) flatbuffers.Table {
	return flatbuffers.Table{Bytes: data, Pos: flatbuffers.GetUOffsetT(data)}
}

// Vector returns the elements of a vector, or none if there is no vector.
func Vector(t flatbuffers.Table, slot flatbuffers.VOffsetT, elementBytes int) []byte {
	o := flatbuffers.UOffsetT(t.Offset(slot))
	if o == 0 {
		return nil
	}
	start := int(t.Vector(o))
	return t.Bytes[start : start+t.VectorLen(o)*elementBytes]
}

// Tables returns the tables whose offsets are in a vector.
func Tables(t flatbuffers.Table, slot flatbuffers.VOffsetT) iter.Seq[flatbuffers.Table] {
	const offsetBytes = 4
	return func(yield func(flatbuffers.Table) bool) {
		for i := range len(Vector(t, slot, offsetBytes)) / offsetBytes {
			if !yield(tableAt(t, t.Vector(flatbuffers.UOffsetT(t.Offset(slot)))+flatbuffers.UOffsetT(i*offsetBytes))) {
				return
			}
		}
	}
}

// Table returns the table in a slot. It reports false if there is none.
func Table(t flatbuffers.Table, slot flatbuffers.VOffsetT) (flatbuffers.Table, bool) {
	o := flatbuffers.UOffsetT(t.Offset(slot))
	if o == 0 {
		return flatbuffers.Table{}, false
	}
	return tableAt(t, t.Pos+o), true
}

// MustTable returns the table in a slot that can't be empty.
func MustTable(t flatbuffers.Table, slot flatbuffers.VOffsetT) flatbuffers.Table {
	to, ok := Table(t, slot)
	if !ok {
		panic("a part of the metadata is missing")
	}
	return to
}

func tableAt(t flatbuffers.Table, at flatbuffers.UOffsetT) flatbuffers.Table {
	return flatbuffers.Table{Bytes: t.Bytes, Pos: t.Indirect(at)}
}
