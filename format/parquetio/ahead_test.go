package parquetio

import (
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/input/inputtest"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

// TestWhereAfterShortBatches has batches that end early, as the strings of one column are long. The other columns are then read ahead. Rows
// without a match follow, and must not be taken for the next ones with a match.
func TestWhereAfterShortBatches(t *testing.T) {
	type row struct {
		Match bool
		N     int64
		List  []int32
		Text  string
	}
	codec, err := batch.CodecOf[row]()
	if err != nil {
		t.Fatal(err)
	}
	var in []row
	for i := range 3 * batchRows {
		r := row{Match: i < 3000 || i > 2*batchRows+5000, N: int64(i), Text: fmt.Sprint(i)}
		for range i % 3 {
			r.List = append(r.List, int32(i))
		}
		if i < 4000 {
			r.Text += strings.Repeat(" long", 200)
		}
		in = append(in, r)
	}
	b := codec.NewBuilder(memory.DefaultAllocator)
	if err := b.Append(in); err != nil {
		t.Fatal(err)
	}
	var out buffer
	w, err := newWriter(codec.Schema(), 1000, &out)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Write(b.Record()); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	file := storagetest.Put("short-batches", out)
	records, _, err := readSplit(t, inputtest.Ample(), codec.Schema(), plan.Split{Files: []plan.FileRange{file}}, Where("Match", "=", true))
	if err != nil {
		t.Fatal(err)
	}
	next := 0
	d := codec.NewDecoder()
	for _, rec := range records {
		if err := d.Reset(rec); err != nil {
			t.Fatal(err)
		}
		got := make([]row, d.Len())
		d.Read(got, 0)
		for _, r := range got {
			for !in[next].Match {
				next++
			}
			if fmt.Sprint(r) != fmt.Sprint(in[next]) {
				t.Fatalf("got %.80v, want %.80v", r, in[next])
			}
			next++
		}
	}
	if next != len(in) {
		t.Errorf("the last record is %d, want %d", next-1, len(in)-1)
	}
}
