package batch_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/batch"
)

type city struct {
	Name   string
	People int64
}

func TestRoundTrip(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.NewGoAllocator())
	defer mem.AssertSize(t, 0)
	codec, err := batch.CodecOf[city]()
	if err != nil {
		t.Fatal(err)
	}
	cities := []city{{"Oslo", 717}, {"Bergen", 291}, {"Bodø", 53}}
	builder := codec.NewBuilder(mem)
	defer builder.Release()
	if err := builder.Append(cities); err != nil || builder.Len() != 3 || builder.Bytes() < 3*8 {
		t.Fatalf("the builder has %d rows in %d bytes: %v", builder.Len(), builder.Bytes(), err)
	}
	rec := builder.Record()
	defer rec.Release()
	if !rec.Schema().Equal(codec.Schema()) || !rec.Schema().Equal(codec.Rows().Schema()) {
		t.Errorf("the batch has %v, and the codec %v", rec.Schema(), codec.Schema())
	}

	decoder := codec.NewDecoder()
	if err := decoder.Reset(rec); err != nil {
		t.Fatal(err)
	}
	got := make([]city, decoder.Len()-1)
	decoder.Read(got, 1)
	if !slices.Equal(got, cities[1:]) {
		t.Errorf("got %v, want %v", got, cities[1:])
	}
	if n := batch.Pointed[city]()(&got[0]); n != int64(len("Bergen")) {
		t.Errorf("%v points to %d bytes", got[0], n)
	}
}

func TestUnsupportedField(t *testing.T) {
	if _, err := batch.CodecOf[struct{ Done chan int }](); err == nil || !strings.Contains(err.Error(), "Done") {
		t.Errorf("the error does not name the field: %v", err)
	}
}
