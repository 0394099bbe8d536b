package exec

import (
	"encoding/binary"
	"reflect"
	"unsafe"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/zerocopy"
)

// Serial is the form in which an exchange moves records with slices, maps or pointers, if its reader holds them and
// changes their order. Each is serialized when it arrives, and decoded right before it is used. In between it is flat,
// so it is not copied, measured, or scanned by the garbage collector.
//
// If the reader sorts the records, the bytes begin with the sort key and its length, so that it needs no record for that.
type Serial struct {
	Records *Type // as the job has them
	Moved   *Type // a struct with the fields Key and Value, which is a batch.Serialized

	key    *layout.Layout
	keys   batch.Sizer
	value  *batch.RowCodec // of what is serialized
	offset uintptr         // of Value
	sorted bool
}

// SerialValues returns the form of KVs in which only the values are serialized. It returns nil if these are flat.
func SerialValues(kv *Type, sorted bool) *Serial {
	if isFlat(kv.Type.Field(1).Type) {
		return nil
	}
	return newSerial(kv, kv.Type.Field(0).Type, kv.codec.Field(1), sorted)
}

// SerialRecords returns the form of records that are serialized whole, to be sorted. It returns nil if they are flat.
func SerialRecords(records *Type) *Serial {
	if records.plain {
		return nil
	}
	return newSerial(records, reflect.TypeFor[struct{}](), records.codec, true)
}

func newSerial(records *Type, key reflect.Type, value *batch.RowCodec, sorted bool) *Serial {
	pair := reflect.StructOf([]reflect.StructField{
		{Name: "Key", Type: key, Tag: `fletch:"key"`},
		{Name: "Value", Type: reflect.TypeFor[batch.Serialized](), Tag: `fletch:"value"`},
	})
	moved, _ := TypeOf(pair) //nolint:errcheck // the key is a field of records, which have a codec
	return &Serial{
		Records: records, Moved: moved,
		key: layout.Of(key), keys: batch.NewSizer(key), value: value, offset: pair.Field(1).Offset, sorted: sorted,
	}
}

func (s *Serial) valueOf(moved unsafe.Pointer) *batch.Serialized {
	return (*batch.Serialized)(unsafe.Add(moved, s.offset))
}

// sortKeyLength is the size of the number before a sort key.
const sortKeyLength = 4

// split returns the sort key of a moved record, if it has one, and the rest of its bytes.
func (s *Serial) split(moved unsafe.Pointer) (sortKey, rest string) {
	bytes := s.valueOf(moved).Bytes
	if !s.sorted {
		return "", bytes
	}
	end := sortKeyLength + int(binary.LittleEndian.Uint32(zerocopy.StringBytes(bytes)))
	return bytes[sortKeyLength:end], bytes[end:]
}

// SortKey is the SortKey of moved records.
func (s *Serial) SortKey(dst []byte, moved unsafe.Pointer) []byte {
	key, _ := s.split(moved)
	return append(dst, key...)
}

// Collect is like the function Collect, but take gets moved records. Order is nil unless the form is sorted.
func (s *Serial) Collect(t *Task, node int, order SortKey, take func(first unsafe.Pointer, n int), finish func() error) Stream {
	most := t.vectorLimit(s.Moved) // a key that is not flat may be borrowed
	w := &serialWriter{
		Serial: s, task: t, node: node, order: order, take: take,
		serializer: s.value.NewSerializer(t.hashesRows()), recs: s.Moved.newBuffer(most),
	}
	t.onDropViews(node, w.flush)
	return Stream{Consume: w.consume, Finish: func() error {
		w.flush()
		return finish()
	}}
}

// serialWriter has the moved records of the next vector.
type serialWriter struct {
	*Serial
	task       *Task
	node       int
	order      SortKey
	take       func(first unsafe.Pointer, n int)
	serializer *batch.Serializer

	recs     vectorBuffer
	n        int
	bytes    []byte // of the values
	keyBytes int64
}

func (w *serialWriter) consume(v Vector) bool {
	t, recs := w.task, w.Records.Values(v.First)
	for i, row := range v.Rows {
		t.Advance()
		t.op, t.row = w.node, int(row)
		w.add(recs.At(i))
		if w.n == w.recs.rows || int64(len(w.bytes))+w.keyBytes >= VectorBytes {
			w.flush()
		}
	}
	return true
}

func (w *serialWriter) add(rec unsafe.Pointer) {
	moved, start := w.recs.At(w.n), len(w.bytes)
	bytes, value := w.bytes, w.valueOf(moved)
	if w.sorted {
		bytes = w.order(append(bytes, make([]byte, sortKeyLength)...), rec)
		binary.LittleEndian.PutUint32(bytes[start:], uint32(len(bytes)-start-sortKeyLength))
	}
	// A record can be quarantined if its key is refused, but an encoding that fails always fails the job.
	if err := batch.Catch(func() { w.bytes = w.serializer.Append(bytes, rec, value) }); err != nil {
		w.task.AbortOn(w.task.Blame(err, nil))
	}
	value.Bytes = zerocopy.String(w.bytes[start:])
	w.key.Copy(moved, rec)
	w.keyBytes += w.keys.Of(moved)
	w.n++
}

func (w *serialWriter) flush() {
	const keptBytes = 2 * BatchBytes // nothing counts them
	n := w.n
	w.n, w.bytes, w.keyBytes = 0, w.bytes[:0], 0
	if cap(w.bytes) > keptBytes {
		w.bytes = nil
	}
	if n > 0 {
		w.task.MaybeYield() // a function may emit records endlessly
		w.take(w.recs.First, n)
	}
	w.Moved.Clear(w.recs.First, n)
}

// SerialReader decodes moved records.
type SerialReader struct {
	*Serial
	task         *Task
	deserializer *batch.Deserializer
}

// NewReader returns a reader for the root of a task's stage.
func (s *Serial) NewReader(t *Task) *SerialReader {
	return &SerialReader{Serial: s, task: t, deserializer: s.value.NewDeserializer()}
}

// Read decodes what is serialized in a moved record to a zero one. It unwinds the run if that fails.
func (r *SerialReader) Read(rec, moved unsafe.Pointer) {
	t, value := r.task, *r.valueOf(moved)
	_, value.Bytes = r.split(moved)
	t.CountRun(int64(len(value.Bytes)))
	if err := t.tryDecode(func() { r.deserializer.Read(rec, value) }); err != nil {
		t.AbortOn(t.Blame(err, nil))
	}
}

// Decoding returns the stream that feeds another one with the records of moved ones.
func (s *Serial) Decoding(t *Task, to Stream) Stream {
	reader, recs := s.NewReader(t), s.Records.newBuffer(t.vectorRows(s.Records))
	return Stream{Consume: func(v Vector) bool {
		moved := s.Moved.Values(v.First)
		for at := 0; at < len(v.Rows); {
			n := 0
			for bytes := 0; at < len(v.Rows) && n < recs.rows && bytes < VectorBytes; at++ {
				reader.Read(recs.At(n), moved.At(at))
				bytes += len(s.valueOf(moved.At(at)).Bytes)
				n++
			}
			more := to.Consume(NewVector(recs.First, n))
			if s.Records.Clear(recs.First, n); !more {
				return false
			}
		}
		return true
	}}
}
