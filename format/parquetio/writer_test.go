package parquetio

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/batch"
	"fletch/engine/plan"
	"fletch/format/internal/input/inputtest"
	"fletch/storage/storagetest"
)

// TestWriterInLittleMemory is refused all memory. After its first row group, its columns must keep little, as nothing counts that.
func TestWriterInLittleMemory(t *testing.T) {
	type row struct{ A, B, C, D, E, F, G, H uint64 }
	codec, err := batch.CodecOf[row]()
	if err != nil {
		t.Fatal(err)
	}
	r, in := rand.New(rand.NewPCG(1, 2)), make([]row, 250_000)
	for i := range in {
		in[i] = row{r.Uint64(), r.Uint64(), r.Uint64(), r.Uint64(), r.Uint64(), r.Uint64(), r.Uint64(), r.Uint64()}
	}
	var out buffer
	w, err := new(compressors).newWriter(codec.Schema(), 1000, &out, &inputtest.Memory{Slow: true})
	if err != nil {
		t.Fatal(err)
	}
	b := codec.NewBuilder(memory.DefaultAllocator)
	for some := range slices.Chunk(in, 2000) {
		err = errors.Join(err, b.Append(some), w.Write(b.Record()))
	}
	kept := 0
	for _, c := range w.shred.columns {
		kept += cap(c.values.Fixed)
	}
	if err := errors.Join(err, w.Close()); err != nil || len(w.groups) < 2 || kept > 2*openPagesBytes {
		t.Fatalf("%d row groups; the columns keep %d bytes; error %v", len(w.groups), kept, err)
	}
	records, _, err := readSplit(t, inputtest.Ample(), codec.Schema(), plan.Split{Files: []plan.FileRange{storagetest.Put("small-pages", out)}})
	var got []row
	for _, rec := range records {
		got = append(got, decode[row](t, rec)...)
	}
	if err != nil || !slices.Equal(got, in) {
		t.Errorf("%d rows of %d were read, or they differ; error %v", len(got), len(in), err)
	}
}
