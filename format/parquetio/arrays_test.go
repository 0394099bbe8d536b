package parquetio

import (
	"bytes"
	"encoding/base64"
	"math/rand/v2"
	"regexp"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/ipc"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/input/inputtest"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

// fileWith returns a file with some batches of records.
func fileWith[T any](t testing.TB, batches ...[]T) []byte {
	codec, _ := batch.CodecOf[T]()
	var out bytes.Buffer
	w, err := newWriter(codec.Schema(), 1000, &out)
	b := codec.NewBuilder(memory.DefaultAllocator)
	for i := 0; i < len(batches) && err == nil; i++ {
		b.Append(batches[i])
		err = w.Write(b.Record())
	}
	if err != nil || w.Close() != nil {
		t.Fatal("the file was not written:", err)
	}
	return out.Bytes()
}

// testdata/arrays/check.py shows what other programs make of the schema.
func TestArrowSchema(t *testing.T) {
	type optional struct {
		Array *[2]int32
		Outer *struct{ Array [2]int32 }
		Bytes [2]byte
	}
	stored := regexp.MustCompile(`(?s)ARROW:schema.{2,3}(/////[\w+/=]+)`)
	if stored.Match(fileWith[optional](t)) {
		t.Error("a file without a list of a fixed size has an Arrow schema")
	}
	found := stored.FindSubmatch(fileWith[struct {
		Vector [384]float32
		Nested [][2][3]uint16
		At     time.Time
		Took   time.Duration
	}](t))
	if found == nil {
		t.Fatal("the file has no Arrow schema")
	}
	r, err := ipc.NewReader(base64.NewDecoder(base64.StdEncoding, bytes.NewReader(found[1])))
	if err != nil {
		t.Fatal(err)
	}
	p, array := arrow.PrimitiveTypes, arrow.FixedSizeListOfNonNullable
	for i, want := range []arrow.DataType{array(384, p.Float32), arrow.ListOfNonNullable(array(2, array(3, p.Uint16))), arrow.FixedWidthTypes.Timestamp_us, p.Int64} {
		if got := r.Schema().Field(i); !arrow.TypeEqual(got.Type, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

// A sink cuts batches where a file ends.
func TestListsOfSlicedBatch(t *testing.T) {
	type item struct {
		Hash  [2]byte
		Flags [2]bool
		Words []string
		At    *time.Time
	}
	var lists [][]item
	for i := range 9 {
		at := time.Unix(int64(i), 0)
		lists = append(lists, []item{{[2]byte{byte(i)}, [2]bool{i%2 == 0}, []string{at.String()}, &at}, {Words: []string{"a", "b"}}}[:1+i%2])
	}
	codec, _ := batch.CodecOf[[]item]()
	b := codec.NewBuilder(memory.DefaultAllocator)
	b.Append(lists)
	var out bytes.Buffer
	w, _ := newWriter(codec.Schema(), 1000, &out)
	if w.Write(b.Record().NewSlice(3, 8)) != nil || w.Close() != nil || !bytes.Equal(out.Bytes(), fileWith(t, lists[3:8])) {
		t.Error("a slice of a batch gives another file than its records do")
	}
}

func BenchmarkEmbeddings(b *testing.B) {
	type embedding struct{ Vector [384]float32 }
	batches, random := make([][]embedding, 40), rand.New(rand.NewPCG(1, 2))
	for i := range batches {
		batches[i] = make([]embedding, 256)
		for j := range 256 * 384 {
			batches[i][j/384].Vector[j%384] = float32(random.NormFloat64() / 20)
		}
	}
	split := plan.Split{Files: []plan.FileRange{storagetest.Put("embeddings", fileWith(b, batches...))}}
	b.Run("write", func(b *testing.B) {
		for b.SetBytes(40 * 256 * 384 * 4); b.Loop(); {
			fileWith(b, batches...)
		}
	})
	b.Run("read", func(b *testing.B) {
		for b.SetBytes(40 * 256 * 384 * 4); b.Loop(); {
			if _, _, err := readSplit(b, inputtest.Ample(), schemaFor[embedding](b), split); err != nil {
				b.Fatal(err)
			}
		}
	})
}
