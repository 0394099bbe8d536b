package parquetio

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"reflect"
	"regexp"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/batch"
)

func TestCreatedBy(t *testing.T) {
	parquetMR := regexp.MustCompile(`^(.+) version ((.*) )?\(build ?(.*)\)$`)
	if m := parquetMR.FindStringSubmatch(createdBy); m == nil || m[1] != "Fletch" || m[3] != fletch.Version {
		t.Errorf("%q does not name version %s", createdBy, fletch.Version)
	}
}

// TestEncodingStats has a column whose dictionary is full before its last page. A reader that took the dictionary
// for complete would skip rows.
func TestEncodingStats(t *testing.T) {
	type row struct{ Few, Many int64 }
	const pageRows = pageBytes / 8
	r := rand.New(rand.NewPCG(1, 2))
	rows := make([]row, 3*pageRows)
	for i := range rows {
		rows[i] = row{r.Int64N(3) * 1e15, r.Int64()}
		if i < pageRows {
			rows[i].Many = rows[i].Few
		}
	}
	codec, err := batch.CodecOf[row]()
	if err != nil {
		t.Fatal(err)
	}
	var file buffer
	b := codec.NewBuilder(memory.DefaultAllocator)
	w, err := newWriter(codec.Schema(), 1000, &file)
	if err := errors.Join(err, b.Append(rows), w.Write(b.Record()), w.Close()); err != nil {
		t.Fatal(err)
	}
	dictionary := parquet.PageCount{Kind: parquet.DictionaryPage, Encoding: parquet.PlainEncoding, Count: 1}
	for i, want := range [][]parquet.PageCount{
		{{Encoding: parquet.RLEDictionary, Count: 3}, dictionary},
		{{Encoding: parquet.RLEDictionary, Count: 2}, dictionary, {Encoding: parquet.PlainEncoding, Count: 1}},
	} {
		if got := w.groups[0].Columns[i].Pages; !reflect.DeepEqual(got, want) {
			t.Errorf("column %d has the pages %v, want %v", i, got, want)
		}
		// In Thrift's compact protocol: the list that follows field 12, with structs of three 32-bit integers.
		field := []byte{0x19, byte(len(want))<<4 | 0xc}
		for _, n := range want {
			for _, v := range []int64{int64(n.Kind), int64(n.Encoding), int64(n.Count)} {
				field = binary.AppendVarint(append(field, 0x15), v)
			}
			field = append(field, 0)
		}
		if !bytes.Contains(file, field) {
			t.Errorf("the footer lacks the encoding_stats of column %d", i)
		}
	}
}
