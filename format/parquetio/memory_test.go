package parquetio

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/internal/input/inputtest"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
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
		r := newReader(&taskEnv{ctx: t.Context(), start: atOnce, memory: accountOf(m), warn: func(string) { slow = true }}, codec.Schema(), newOptions(set), split)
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

// TestResume suspends all columns after every few rows, in all encodings and versions of pages.
func TestResume(t *testing.T) {
	type row struct {
		Flag  engine.Optional[bool]
		Small engine.Optional[int32]
		Large int64
		Ratio engine.Optional[float64]
		Name  string
		Note  engine.Optional[string]
		Raw   []byte
		Day   time.Time
		At    engine.Optional[time.Time]
		Price engine.Optional[cents]
		List  []int64
		Lists [][]int64
	}
	for _, in := range testdata(t, "common") {
		read := func(share int64) (rows []row, suspended int) {
			memory := newMemoryAccount(inputtest.Ample(), func() int64 { return share })
			env := &taskEnv{ctx: t.Context(), start: atOnce, memory: memory, warn: func(string) {}}
			r := newReader(env, schemaFor[row](t), newOptions(nil), plan.Split{Files: []plan.FileRange{in}})
			rec, err := r.Next()
			for ; err == nil; rec, err = r.Next() {
				rows = append(rows, decode[row](t, rec)...)
				for r.suspendColumn() {
					suspended++
				}
			}
			if closed := r.Close(); !errors.Is(err, io.EOF) || closed != nil {
				t.Fatal(in.Path, err, closed)
			}
			return rows, suspended
		}
		want, few := read(1 << 30)
		if got, many := read(1 << 10); !reflect.DeepEqual(got, want) || many <= few {
			t.Errorf("%s: after %d suspensions:\n got %v\nwant %v", in.Path, many, got, want)
		}
	}
}

// TestDictionaryIsReadOnce has a large and a small page without the dictionary after one with it.
func TestDictionaryIsReadOnce(t *testing.T) {
	texts := make([]string, 50_000)
	for i := range texts {
		texts[i] = fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, i)))
	}
	w, content := fileOf(t, [][][]string{{slices.Repeat(texts[:5000], 4), texts, texts[:10]}}, nil)
	in := storagetest.Put("fallback", content)
	_, _, err := readSplit(t, inputtest.Ample(), schemaFor[string](t), plan.Split{Files: []plan.FileRange{in}})
	dictionary := w.groups[0].Columns[0].Dictionary.Bytes
	if read := storagetest.BytesRead(in); err != nil || dictionary < 2*tailBytes || read > in.Size+tailBytes+maxUnderstatedBytes {
		t.Errorf("%d of %d bytes were read, with a dictionary of %d: %v", read, in.Size, dictionary, err)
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

func TestLargePageIsReturned(t *testing.T) {
	m := &inputtest.Memory{Limit: 64 << 20}
	account := newMemoryAccount(m, func() int64 { return 16 << 20 })
	if err := account.take(60<<20, "to read a page"); err != nil {
		t.Fatal(err)
	}
	if account.trim(); m.TryHold(50 << 20) {
		t.Fatal("memory in use was returned")
	}
	account.drop(60 << 20)
	if account.trim(); !m.TryHold(50 << 20) {
		t.Error("the memory of a dropped page is still held")
	}
}
