package parquetio

import (
	"errors"
	"io"
	"os"
	"slices"
	"testing"

	"fletch/format/internal/input/inputtest"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
	"fletch/test/seed"
)

// TestDividedGroupIsReadOnce begins the ranges of a row group in any order, before any of them ends.
func TestDividedGroupIsReadOnce(t *testing.T) {
	const tasks, rows = 4, 2000
	random, path := seed.Rand(t), t.TempDir()+"/hits"
	all := drawHits(random, rows)
	writePaddedHits(t, path, all, rows, rows, tasks*blockBytes)
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	whole, shared := storagetest.Put("divided", content), newFooters()
	var readers [tasks]*reader
	var got [tasks][]hit
	next := func(i int) bool {
		rec, err := readers[i].Next()
		if errors.Is(err, io.EOF) {
			return false
		} else if err != nil {
			t.Fatal(err)
		}
		got[i] = append(got[i], decode[hit](t, rec)...)
		return true
	}
	for _, i := range random.Perm(tasks) {
		in := whole
		in.Offset, in.Length, in.Stamp = int64(i)*in.Size/tasks, in.Size/tasks, " version"
		env := &taskEnv{ctx: t.Context(), start: atOnce, memory: accountOf(inputtest.Ample()), footers: shared}
		readers[i] = newReader(env, schemaFor[hit](t), newOptions(nil), plan.Split{Files: []plan.FileRange{in}})
		next(i)
	}
	for column, c := range readers[0].columns {
		other := readers[1].columns[column]
		if c.sharedData == nil || c.sharedData != other.sharedData {
			t.Errorf("the first page of %s is not shared", c.path)
		}
		if c.dict != nil && (c.sharedDict == nil || c.sharedDict != other.sharedDict) {
			t.Errorf("the dictionary of %s is not shared", c.path)
		}
	}
	for i, r := range readers {
		for more := true; more; {
			more = next(i)
		}
		if err := r.Close(); err != nil || r.memory.used != 0 {
			t.Errorf("range %d holds %d bytes, error %v", i, r.memory.used, err)
		}
		same := func(a, b hit) bool { return a.digest() == b.digest() }
		if !slices.EqualFunc(got[i], all[i*rows/tasks:][:rows/tasks], same) {
			t.Errorf("range %d has %d rows, or they differ", i, len(got[i]))
		}
	}
}
