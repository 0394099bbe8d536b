package batch_test

import (
	"reflect"
	"testing"
	"time"

	"fletch/engine/batch"
)

func TestOwner(t *testing.T) {
	type inner struct{ Names []string }
	type record struct {
		Text  string
		Time  time.Time
		Bytes []byte
		Lists [2][][]int64
		In    []inner
		None  []int64
		Kids  []node `fletch:"-"`
	}
	sample := func() record {
		return record{
			Text: "text", Time: time.Unix(1, 2), Bytes: []byte{1, 2}, Lists: [2][][]int64{{{1}, {2, 3}}, {{}}}, In: []inner{{[]string{"a", "b"}}},
			Kids: []node{{}},
		}
	}
	rec := sample()
	other := rec
	batch.Owner[record]()(&rec, &other)
	if !reflect.DeepEqual(rec, other) {
		t.Errorf("%+v has become %+v", other, rec)
	}
	rec.Bytes[0], rec.Lists[0][1][0], rec.In[0].Names[1] = 9, 9, "9"
	rec.Lists[1][0] = nil
	if !reflect.DeepEqual(other, sample()) {
		t.Errorf("a change is seen in the other one: %+v", other)
	}
	bytes := rec.Bytes
	batch.Owner[record]()(&rec, &other)
	if &bytes[0] != &rec.Bytes[0] {
		t.Error("slices of its own are cloned")
	}
	if batch.Owner[struct {
		Text string
		Time time.Time
	}]() != nil {
		t.Error("a type without slices has a function")
	}
}
