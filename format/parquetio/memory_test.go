package parquetio

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/engine/batch"
	"fletch/engine/plan"
	"fletch/fault"
	"fletch/fault/faulttest"
	"fletch/format/internal/input/inputtest"
	"fletch/storage/storagetest"
)

// wide has columns with and without dictionaries, nulls and lists.
type wide struct {
	N                int64
	A, B, C, D, E, F string
	Few, Fewer       engine.Optional[string]
	G, H, I, J       []int32
	Texts            []string
}

func wideRecord(i int) wide {
	text := func(n int) string { return fmt.Sprint(n, strings.Repeat("x", 40+n%40)) }
	r := wide{N: int64(i), A: text(i), B: text(i + 1), C: text(i + 2), D: text(i + 3), E: text(i + 4), F: text(i + 5), Texts: []string{text(i), ""}}
	if i%5 > 0 {
		r.Few, r.Fewer = engine.Some(text(i%3001)), engine.Some(text(i%7))
		r.G, r.H, r.I, r.J = slices.Repeat([]int32{int32(i)}, i%20), []int32{}, []int32{int32(i % 3)}, make([]int32, 16)
	}
	return r
}

// TestSmallShare reads pages of 8 MiB in shares that hold all of them, and only a few.
func TestSmallShare(t *testing.T) {
	const pageRows = 12_000
	pages := make([][]wide, 2)
	for i := range 2 * pageRows {
		pages[i/pageRows] = append(pages[i/pageRows], wideRecord(i))
	}
	_, content := fileOf(t, [][][]wide{pages}, nil)
	split := plan.Split{Files: []plan.FileRange{storagetest.Put("wide-pages", content)}}
	all := slices.Concat(pages...)
	codec, err := batch.CodecOf[wide]()
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		share int64
		from  int
		slow  bool
	}{{16 << 20, 0, false}, {4 << 20, 0, true}, {4 << 20, 17_000, true}} {
		m, slow := &inputtest.Memory{Limit: test.share}, false
		var set []Option
		if test.from > 0 {
			set = append(set, Where("N", ">=", test.from))
		}
		r := newReader(&taskEnv{ctx: t.Context(), start: atOnce, memory: accountOf(m), warn: func(string) { slow = true }}, codec.Schema(), newOptions("", set), split)
		var got []wide
		held := int64(0)
		for {
			rec, err := r.Next()
			if errors.Is(err, io.EOF) {
				break
			}
			d := codec.NewDecoder()
			if err != nil || d.Reset(rec) != nil {
				t.Fatal(test, err)
			}
			some := make([]wide, d.Len())
			d.Read(some, 0)
			got, held = append(got, some...), max(held, m.Used())
		}
		if err := r.Close(); err != nil || m.Used() != 0 || !reflect.DeepEqual(got, all[test.from:]) {
			t.Errorf("%v: %d records, %d bytes are still held, %v", test, len(got), m.Used(), err)
		}
		if slow != test.slow || held > test.share*3/4 {
			t.Errorf("%v: %d bytes were held, and pages were read again: %t", test, held, slow)
		}
	}
}

// TestFooterInSmallShare does not blame the file.
func TestFooterInSmallShare(t *testing.T) {
	w, content := fileOf(t, [][][]int64{{{1}}}, func(w *writer) { w.groups = slices.Repeat(w.groups, 10_000) })
	split := plan.Split{Files: []plan.FileRange{storagetest.Put("groups", content)}}
	_, _, err := readSplit(t, &inputtest.Memory{Limit: 64 << 10}, schemaFor[int64](t), split)
	faulttest.Want(t, err, fault.User, "test://groups: to read the footer, ", "--memory")
	if err == nil || strings.Contains(err.Error(), "damaged") || strings.Count(err.Error(), "test://groups") != 1 {
		t.Errorf("%d row groups: %v", len(w.groups), err)
	}
}
