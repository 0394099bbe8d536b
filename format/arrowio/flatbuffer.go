package arrowio

import (
	"iter"

	flatbuffers "github.com/google/flatbuffers/go"
)

// The metadata of Arrow files consists of flatbuffers. These are the slots of the fields that are read: see Arrow's format/Schema.fbs,
// Message.fbs and File.fbs. The functions panic if a field is not within the metadata, and they check bounds before they allocate.
const (
	slotMessageVersion = 4
	slotMessageKind    = 6
	slotMessageHeader  = 8
	slotMessageBody    = 10 // its length

	slotFooterVersion      = 4
	slotFooterSchema       = 6
	slotFooterDictionaries = 8
	slotFooterBatches      = 10

	slotSchemaEndianness = 4
	slotSchemaFields     = 6

	slotFieldName       = 4
	slotFieldNullable   = 6
	slotFieldKind       = 8
	slotFieldType       = 10
	slotFieldDictionary = 12
	slotFieldChildren   = 14

	slotEncodingID    = 4
	slotEncodingIndex = 6

	slotDictionaryID    = 4
	slotDictionaryData  = 6
	slotDictionaryDelta = 8

	slotBatchRows        = 4
	slotBatchNodes       = 6
	slotBatchBuffers     = 8
	slotBatchCompression = 10
	slotBatchVariadics   = 12

	slotCompressionCodec = 4
)

// vector returns the elements of a vector, or none if there is no vector.
func vector(t flatbuffers.Table, slot flatbuffers.VOffsetT, elementBytes int) []byte {
	o := flatbuffers.UOffsetT(t.Offset(slot))
	if o == 0 {
		return nil
	}
	start := int(t.Vector(o))
	return t.Bytes[start : start+t.VectorLen(o)*elementBytes]
}

// tables returns the tables whose offsets are in a vector.
func tables(t flatbuffers.Table, slot flatbuffers.VOffsetT) iter.Seq[flatbuffers.Table] {
	const offsetBytes = 4
	return func(yield func(flatbuffers.Table) bool) {
		for i := range len(vector(t, slot, offsetBytes)) / offsetBytes {
			if !yield(tableAt(t, t.Vector(flatbuffers.UOffsetT(t.Offset(slot)))+flatbuffers.UOffsetT(i*offsetBytes))) {
				return
			}
		}
	}
}

// table returns the table in a slot. It reports false if there is none.
func table(t flatbuffers.Table, slot flatbuffers.VOffsetT) (flatbuffers.Table, bool) {
	o := flatbuffers.UOffsetT(t.Offset(slot))
	if o == 0 {
		return flatbuffers.Table{}, false
	}
	return tableAt(t, t.Pos+o), true
}

// mustTable returns the table in a slot that can't be empty.
func mustTable(t flatbuffers.Table, slot flatbuffers.VOffsetT) flatbuffers.Table {
	to, ok := table(t, slot)
	if !ok {
		panic("a part of the metadata is missing")
	}
	return to
}

func tableAt(t flatbuffers.Table, at flatbuffers.UOffsetT) flatbuffers.Table {
	return flatbuffers.Table{Bytes: t.Bytes, Pos: t.Indirect(at)}
}
