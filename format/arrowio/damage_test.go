package arrowio

import (
	"bytes"
	"encoding/binary"
	"reflect"
	"strings"
	"testing"

	flatbuffers "github.com/google/flatbuffers/go"

	"fletch/format/internal/input/inputtest"
	"fletch/internal/base/data/arrowmeta"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/files/storagetest"
)

// TestSharedNames reads a schema of many fields that all have one long name, which would take much more memory than the file.
func TestSharedNames(t *testing.T) {
	b := flatbuffers.NewBuilder(0)
	name := b.CreateString(strings.Repeat("x", 1<<20))
	b.StartObject(7)
	b.PrependUOffsetTSlot((slotFieldName-4)/2, name, 0)
	b.PrependByteSlot((slotFieldKind-4)/2, 1, 0)
	field := b.EndObject()
	const fields = 1000
	b.StartVector(4, fields, 4)
	for range fields {
		b.PrependUOffsetT(field)
	}
	all := b.EndVector(fields)
	b.StartObject(4)
	b.PrependUOffsetTSlot((slotSchemaFields-4)/2, all, 0)
	b.Finish(b.EndObject())
	text := b.FinishedBytes()
	err := catchPanic(func() error {
		(&schemaReader{}).read(arrowmeta.Root(text))
		return nil
	})
	if err == nil {
		t.Errorf("the names of %d bytes are %d times in memory", 1<<20, fields)
	}
}

// replacePair replaces the second of two successive numbers where a file has them first, which is in its metadata.
func replacePair(t *testing.T, file []byte, a, b, newB int64) []byte {
	t.Helper()
	pair := func(a, b int64) []byte {
		return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, uint64(a)), uint64(b))
	}
	if !bytes.Contains(file, pair(a, b)) {
		t.Fatalf("the file does not have the numbers %d and %d", a, b)
	}
	return bytes.Replace(file, pair(a, b), pair(a, newB), 1)
}

// TestUnknownNulls reads a column whose writer has not counted the nulls.
func TestUnknownNulls(t *testing.T) {
	type row struct{ N batch.Optional[int64] }
	rows := make([]row, 1234)
	for i := range rows {
		if i%3 > 0 {
			rows[i].N = batch.Some(int64(i))
		}
	}
	file := replacePair(t, written(t, rows), int64(len(rows)), 412, -1)
	got, _, err := readFiles[row](t, inputtest.Ample(), storagetest.Put("damage.arrow", file))
	if err != nil || !reflect.DeepEqual(got, rows) {
		t.Errorf("read %d rows, %v", len(got), err)
	}
}

// TestShortBuffer reads a column whose buffer ends too early, before that of another column.
func TestShortBuffer(t *testing.T) {
	type row struct{ A, B int64 }
	const n = 1234
	file := replacePair(t, written(t, make([]row, n)), 0, 8*n, 8*n-800)
	if got, _, err := readFiles[row](t, inputtest.Ample(), storagetest.Put("damage.arrow", file)); err == nil {
		t.Errorf("read %d rows", len(got))
	}
}
