package arrowio

import (
	"bytes"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/ipc"
	flatbuffers "github.com/google/flatbuffers/go"

	"fletch/format/internal/input/inputtest"
	"fletch/internal/base/data/arrowmeta"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/driver/probe"
)

// changedStream returns a stream with the columns V and ID, after a change to the metadata of V. The library can't write such types.
func changedStream(t *testing.T, v arrow.Array, change func(field flatbuffers.Table)) []byte {
	t.Helper()
	id := columnOf(t, arrow.PrimitiveTypes.Int64, 7)
	schema := arrow.NewSchema([]arrow.Field{{Name: "V", Type: v.DataType()}, {Name: "ID", Type: id.DataType()}}, nil)
	var out bytes.Buffer
	w := ipc.NewWriter(&out, ipc.WithSchema(schema))
	if err := w.Write(array.NewRecord(schema, []arrow.Array{v, id}, 1)); err != nil {
		t.Fatal(err)
	}
	meta := out.Bytes()[8:]
	for field := range arrowmeta.Tables(arrowmeta.ParseMessage(meta).Header, slotSchemaFields) {
		change(field)
		break
	}
	return out.Bytes()
}

func TestUnsupportedTypes(t *testing.T) {
	setSize := func(n int32) func(flatbuffers.Table) {
		return func(field flatbuffers.Table) {
			typ := arrowmeta.MustTable(field, slotFieldType)
			typ.MutateInt32Slot(4, n)
		}
	}
	for name, content := range map[string][]byte{
		"Int128":             changedStream(t, columnOf(t, arrow.PrimitiveTypes.Int64, 1), setSize(128)),
		"UInt128":            changedStream(t, columnOf(t, arrow.PrimitiveTypes.Uint64, 1), setSize(128)),
		"fixed_size_list[0]": changedStream(t, columnOf(t, arrow.FixedSizeListOf(1, arrow.PrimitiveTypes.Int8), "[1]"), setSize(0)),
	} {
		in := storagetest.Put("unsupported", content)
		_, _, err := readFiles[struct{ V struct{ A int } }](t, inputtest.Ample(), in)
		if err == nil || !strings.Contains(err.Error(), "column V: it has the type "+name) || strings.Contains(err.Error(), "damaged") {
			t.Errorf("%s: the error is %v", name, err)
		}
		if got, _, err := readFiles[struct{ ID int }](t, inputtest.Ample(), in); err != nil || len(got) != 1 || got[0].ID != 7 {
			t.Errorf("%s: the other column has %v, %v", name, got, err)
		}
		if d, err := new(options).Describe(&probe.Request{Context: t.Context(), File: in}, 1); err != nil || d.Columns[0].Type != "" {
			t.Errorf("%s: described as %+v, %v", name, d, err)
		}
	}
	future := changedStream(t, columnOf(t, arrow.PrimitiveTypes.Int64, 1), func(field flatbuffers.Table) { field.MutateByteSlot(slotFieldKind, 99) })
	_, _, err := readFiles[struct{ ID int }](t, inputtest.Ample(), storagetest.Put("future", future))
	if err == nil || !strings.Contains(err.Error(), "column V: it has the type number 99") || strings.Contains(err.Error(), "damaged") {
		t.Errorf("the error is %v", err)
	}
}
