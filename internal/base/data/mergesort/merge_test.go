package mergesort

import (
	"slices"
	"testing"
	"unsafe"

	"pgregory.net/rapid"

	_ "fletch/test/seed" // seeds rapid
)

// cut cuts rows into sorted lists of at least one row.
func cut(t *rapid.T, keys [][]byte, rows []Row) (lists [][]Row) {
	for len(rows) > 0 {
		n := rapid.IntRange(1, len(rows)).Draw(t, "rows of a list")
		lists = append(lists, sorted(keys, rows[:n]))
		rows = rows[n:]
	}
	return lists
}

// TestLists merges sorted lists and compares with a sort of all rows.
func TestLists(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		keys := drawKeys(t)
		rows, s := rowsOf(keys)
		lists := NewLists(cut(t, keys, rows), s.Tail)
		var got []Row
		buf := make([]Row, rapid.IntRange(1, 300).Draw(t, "rows at a time"))
		for {
			n := lists.Read(buf)
			got = append(got, buf[:n]...)
			if n < len(buf) {
				break
			}
		}
		if !slices.Equal(got, sorted(keys, rows)) {
			t.Fatalf("%d rows of %d are not in the order of their keys", len(got), len(rows))
		}
	})
}

// listCursor is the cursor over a sorted list.
type listCursor struct {
	keys   [][]byte
	rows   []Row
	at     int
	closed int
}

func (c *listCursor) Next() (bool, error)    { c.at++; return c.at < len(c.rows), nil }
func (c *listCursor) Key() []byte            { return c.keys[c.rows[c.at].At] }
func (c *listCursor) Record() unsafe.Pointer { return unsafe.Pointer(&c.rows[c.at]) }
func (c *listCursor) Close()                 { c.closed++ }

// TestMerger merges runs, of which some are empty, and compares with a sort of all rows.
func TestMerger(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		keys := drawKeys(t)
		rows, _ := rowsOf(keys)
		var runs []Cursor
		for _, list := range cut(t, keys, rows) {
			if rapid.IntRange(0, 3).Draw(t, "empty") == 0 {
				runs = append(runs, &listCursor{at: -1})
			}
			runs = append(runs, &listCursor{keys: keys, rows: list, at: -1})
		}
		m, got := NewMerger(runs), []Row(nil)
		for {
			more, err := m.Next()
			if err != nil {
				t.Fatal(err)
			}
			if !more {
				break
			}
			row := *(*Row)(m.Record())
			if string(m.Key()) != string(keys[row.At]) {
				t.Fatalf("row %d comes with key %q", row.At, m.Key())
			}
			got = append(got, row)
		}
		if !slices.Equal(got, sorted(keys, rows)) {
			t.Fatalf("%d rows of %d are not in the order of their keys", len(got), len(rows))
		}
		m.Close()
		for _, run := range runs {
			if run.(*listCursor).closed != 1 {
				t.Fatalf("a run was closed %d times", run.(*listCursor).closed)
			}
		}
	})
}
