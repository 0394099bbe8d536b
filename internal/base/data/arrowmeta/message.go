package arrowmeta

import (
	"encoding/binary"

	flatbuffers "github.com/google/flatbuffers/go"
)

// The kinds of messages.
const (
	OfSchema     = 1
	OfDictionary = 2
	OfBatch      = 3
)

// Message is the table Message of Arrow's format/Message.fbs.
type Message struct {
	Version   int16
	Kind      byte
	Header    flatbuffers.Table
	BodyBytes int64
}

// ParseMessage reads the metadata of an encapsulated message.
func ParseMessage(meta []byte) Message {
	const version, kind, header, bodyLength = 4, 6, 8, 10 // slots
	t := Root(meta)
	return Message{
		Version:   t.GetInt16Slot(version, 0),
		Kind:      t.GetByteSlot(kind, 0),
		Header:    MustTable(t, header),
		BodyBytes: t.GetInt64Slot(bodyLength, 0),
	}
}

// The slots of the table RecordBatch.
const (
	SlotBatchRows        = 4
	slotBatchNodes       = 6
	slotBatchBuffers     = 8
	SlotBatchCompression = 10
	SlotBatchVariadics   = 12
)

// Pairs is a list of structs of two 64-bit integers.
type Pairs []byte

const pairBytes = 16

// Nodes returns the numbers of values and of nulls in each column of a record batch, depth first.
func Nodes(batch flatbuffers.Table) Pairs { return Vector(batch, slotBatchNodes, pairBytes) }

// Buffers returns the offset and the length of each buffer in the body of a record batch.
func Buffers(batch flatbuffers.Table) Pairs { return Vector(batch, slotBatchBuffers, pairBytes) }

// Next removes the first pair and returns it.
func (p *Pairs) Next() (first, second int64) {
	b := *p
	*p = b[pairBytes:]
	return int64(binary.LittleEndian.Uint64(b)), int64(binary.LittleEndian.Uint64(b[8:]))
}
