package parquetio

import (
	"slices"
	"strings"
	"testing"

	"fletch/engine/exec"
	"fletch/format/internal/input/inputtest"
	"fletch/format/internal/tablescan"
	"fletch/internal/base/data/keyset"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

// countingRestriction keeps the rows that have one of some keys in a column.
func countingRestriction(column int, keys ...int64) exec.Restriction {
	set := keyset.New(20)
	set.Add(keys...)
	return exec.Restriction{Column: column, Keys: set, Dropped: new(int64)}
}

// firstRows is the number of rows at the beginning of a file that are deleted.
type firstRows int64

func (d firstRows) Live(dst []uint32, first int64, n int) []uint32 {
	for row := max(int64(d)-first, 0); row < int64(n); row++ {
		dst = append(dst, uint32(row))
	}
	return dst
}

func (d firstRows) Count(from, to int64) int64 { return max(min(to, int64(d))-from, 0) }

// TestDroppedRows has 1,000 rows, in row groups of 200 and pages of 50. The first column is the row's number, and the second its last digit.
func TestDroppedRows(t *testing.T) {
	var all []keyed[int64]
	for row := range int64(1000) {
		all = append(all, keyed[int64]{row, row % 10})
	}
	_, content := fileOf(t, slices.Collect(slices.Chunk(slices.Collect(slices.Chunk(all, 50)), 4)), nil)
	whole := storagetest.Put("dropped", content)
	firstHalf, secondHalf := whole, whole
	firstHalf.Length = whole.Size / 2
	secondHalf.Offset, secondHalf.Length = firstHalf.Length, whole.Size-firstHalf.Length

	for name, c := range map[string]struct {
		rows, digits []int64 // the keys of two restrictions; nil for none
		options      []Option
		deleted      firstRows
		kept         int
		dropped      []int64
	}{
		"by batches":             {digits: []int64{0, 9}, kept: 200, dropped: []int64{800}},
		"by groups and pages":    {rows: []int64{460, 470}, kept: 2, dropped: []int64{998}},
		"no key is in the file":  {rows: []int64{5000}, dropped: []int64{1000}},
		"two restrictions":       {rows: []int64{460, 461, 469}, digits: []int64{0, 9}, kept: 2, dropped: []int64{997, 1}},
		"a condition prunes":     {rows: []int64{460}, options: []Option{Where("Row", ">=", 250)}, kept: 1, dropped: []int64{749}},
		"a condition tests rows": {digits: []int64{0, 9}, options: []Option{Where("V", "!=", 5)}, kept: 200, dropped: []int64{700}},
		"deleted rows":           {rows: []int64{470}, deleted: 460, kept: 1, dropped: []int64{539}},
	} {
		var p exec.Pushdown
		for column, keys := range [][]int64{c.rows, c.digits} {
			if keys != nil {
				p.Restrictions = append(p.Restrictions, countingRestriction(column, keys...))
			}
		}
		kept := 0
		for _, in := range []plan.FileRange{firstHalf, secondHalf} {
			r := rangeReader[keyed[int64]](t, in, c.options...)
			if c.deleted > 0 {
				r.deletedIn = func(plan.FileRange) tablescan.Deleted { return c.deleted }
			}
			r.Restrict(p)
			kept += len(readRows(t, r, all, false))
		}
		var dropped []int64
		for _, r := range p.Restrictions {
			dropped = append(dropped, *r.Dropped)
		}
		if kept != c.kept || !slices.Equal(dropped, c.dropped) {
			t.Errorf("%s: %d rows are kept and %v dropped, want %d and %v", name, kept, dropped, c.kept, c.dropped)
		}
	}
}

func rangeReader[T any](t *testing.T, in plan.FileRange, options ...Option) *reader {
	env := &taskEnv{ctx: t.Context(), start: atOnce, memory: accountOf(inputtest.Ample())}
	return newReader(env, schemaFor[T](t), newOptions(options), plan.Split{Files: []plan.FileRange{in}})
}

// TestDroppedRowsOfShortenedBatches has strings so long that a batch ends before the last row whose key was tested.
func TestDroppedRowsOfShortenedBatches(t *testing.T) {
	var all []keyed[string]
	for row := range int64(400) {
		all = append(all, keyed[string]{row % 4, strings.Repeat("x", 20_000+int(row))})
	}
	_, content := fileOf(t, [][][]keyed[string]{{all}}, nil)
	r, keys := rangeReader[keyed[string]](t, storagetest.Put("long", content)), countingRestriction(0, 0, 3)
	r.Restrict(exec.Pushdown{Restrictions: []exec.Restriction{keys}})
	if kept := len(readRows(t, r, all, false)); kept != 200 || *keys.Dropped != 200 {
		t.Errorf("%d rows are kept and %d dropped, want 200 each", kept, *keys.Dropped)
	}
}

// TestDroppedRowsOfSharedGroup has a row group that two tasks divide, and that the statistics exclude.
func TestDroppedRowsOfSharedGroup(t *testing.T) {
	all := make([]keyed[int64], 100)
	_, content := fileOf(t, [][][]keyed[int64]{{all}}, nil)
	r, keys := rangeReader[keyed[int64]](t, storagetest.Put("shared", content)), countingRestriction(0, 7)
	r.Restrict(exec.Pushdown{Restrictions: []exec.Restriction{keys}})
	s, err := r.openScan(r.files[0])
	if err != nil {
		t.Fatal(err)
	}
	defer s.file.close()
	own := spans[int64]{edges: []int64{30, 70}}
	if _, _, err := s.prune(&group{Group: &s.file.footer.Groups[0], scan: s}, own); err != nil || *keys.Dropped != 40 {
		t.Errorf("%d rows are dropped, want the task's 40: %v", *keys.Dropped, err)
	}
}
