package parquetio

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/input/inputtest"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

// TestWriterIgnoresBatches writes the same rows in batches of several sizes. Their dictionaries would take too much memory together.
func TestWriterIgnoresBatches(t *testing.T) {
	type row struct {
		A, B, C, D, E, F int64
		Pair             [2]float32
		Words            []string
		Rare             batch.Optional[bool]
	}
	codec, err := batch.CodecOf[row]()
	if err != nil {
		t.Fatal(err)
	}
	r, in := rand.New(rand.NewPCG(1, 2)), make([]row, 140_000)
	for i := range in {
		n := int64(i/5000*2300 + i%2300)
		in[i] = row{A: n, B: n, C: n, D: n, E: n, F: n, Pair: [2]float32{r.Float32(), 1}, Words: slices.Repeat([]string{strconv.Itoa(i)}, 1+i%2)}
		if i%7 == 0 {
			in[i].Rare = batch.Some(i%2 == 0)
		}
	}
	write := func(rows int) (out buffer, buffered int64) {
		w, err := newWriter(codec.Schema(), 1000, &out)
		b := codec.NewBuilder(memory.DefaultAllocator)
		for some := range slices.Chunk(in, rows) {
			err = errors.Join(err, b.Append(some), w.Write(b.Record()))
		}
		if !slices.ContainsFunc(w.shred.columns, func(c *chunkWriter) bool { return c.dictPage.bytes > 0 }) {
			t.Error("no dictionary was closed")
		}
		buffered = w.Buffered()
		if err := errors.Join(err, w.Close()); err != nil {
			t.Fatal(err)
		}
		return out, buffered
	}
	file, buffered := write(len(in))
	if other, n := write(777); !bytes.Equal(file, other) || n != buffered {
		t.Errorf("the files differ, or the buffered bytes: %d and %d", buffered, n)
	}
	records, _, err := readSplit(t, inputtest.Ample(), codec.Schema(), plan.Split{Files: []plan.FileRange{storagetest.Put("any-batches", file)}})
	var got []row
	for _, rec := range records {
		got = append(got, decode[row](t, rec)...)
	}
	if err != nil || !reflect.DeepEqual(got, in) {
		t.Errorf("%d rows of %d were read, or they differ; error %v", len(got), len(in), err)
	}
}
