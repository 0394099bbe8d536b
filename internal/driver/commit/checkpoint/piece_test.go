package checkpoint

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/plan"
)

const testPiece = piecePrefix + "test"

var numbers = arrow.NewSchema([]arrow.Field{{Name: "n", Type: arrow.PrimitiveTypes.Int64}}, nil)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newPiece writes a piece with the numbers 0 to 8 in three frames, and returns its path.
func newPiece(t testing.TB) (Dir, string, plan.Part) {
	dir := t.TempDir()
	d, err := Open(t.Context(), &plan.Graph{Checkpoints: &plan.Checkpoints{Dir: dir}})
	must(t, err)
	w, err := d.Create(testPiece, numbers)
	must(t, err)
	b := array.NewRecordBuilder(memory.NewGoAllocator(), numbers)
	for i := int64(0); i < 9; i += 3 {
		b.Field(0).(*array.Int64Builder).AppendValues([]int64{i, i + 1, i + 2}, nil)
		must(t, w.Add(b.NewRecord(), 24))
	}
	part, err := w.Finish(true, 0, nil)
	must(t, errors.Join(err, w.Commit()))
	return d, filepath.Join(dir, testPiece), part
}

func TestEveryRangeOfRows(t *testing.T) {
	d, _, part := newPiece(t)
	p, err := d.OpenPiece(t.Context(), part)
	must(t, err)
	defer p.Close()
	all := []int64{0, 1, 2, 3, 4, 5, 6, 7, 8}
	for from := range part.Rows {
		for until := from + 1; until <= part.Rows; until++ {
			f, _, err := p.Read(from, until)
			must(t, err)
			var got []int64
			for rec, err := f.Next(numbers); err == nil; rec, err = f.Next(numbers) {
				got = append(got, rec.Column(0).(*array.Int64).Int64Values()...)
			}
			if !slices.Equal(got, all[from:until]) {
				t.Errorf("rows %d to %d: %v", from, until, got)
			}
		}
	}
	part.Rows++
	if _, err := d.OpenPiece(t.Context(), part); !errors.Is(err, plan.ErrDamaged) {
		t.Errorf("another piece than the committed one: %v", err)
	}
}

func TestEveryDamageIsFound(t *testing.T) {
	d, path, _ := newPiece(t)
	intact, err := os.ReadFile(path)
	must(t, err)
	reusable := func(content []byte) bool {
		must(t, os.WriteFile(path, content, 0o600))
		_, ok, err := d.Reusable(t.Context(), testPiece, numbers, nil, func() {})
		must(t, err)
		return ok
	}
	for i := range intact {
		flipped := slices.Clone(intact)
		if flipped[i] ^= 1; reusable(flipped) || reusable(intact[:i]) || reusable(intact[i+1:]) {
			t.Fatalf("damage at byte %d of %d", i, len(intact))
		}
	}
	if !reusable(intact) {
		t.Error("the intact piece is refused")
	}
	must(t, os.Rename(path, path+"2"))
	if _, ok, err := d.Reusable(t.Context(), testPiece+"2", numbers, nil, func() {}); ok || err != nil {
		t.Errorf("a piece under another name: %v", err)
	}
}

func TestPieceThatIsNotReusable(t *testing.T) {
	d := emptyDir(t)
	w, err := d.Create(testPiece, numbers)
	must(t, err)
	_, err = w.Finish(false, 0, nil)
	must(t, errors.Join(err, w.Commit()))
	if _, ok, err := d.Reusable(t.Context(), testPiece, numbers, nil, func() {}); ok || err != nil {
		t.Errorf("another run may take it: %t, %v", ok, err)
	}
}

// TestExpireLoop checks that the state to which a loop would go back stays, as do the states of other loops.
func TestExpireLoop(t *testing.T) {
	d, stay := emptyDir(t), []string{LoopName(1, 10, 0), LoopName(1, 11, 0), LoopName(12, 9, 0)}
	for _, name := range append(stay, LoopName(1, 9, 0)) {
		must(t, d.folder.Put(t.Context(), name, nil))
	}
	must(t, d.ExpireLoop(t.Context(), 1, 10))
	if left, err := d.list(t.Context(), loopPrefix, func(string) bool { return true }); !slices.Equal(left, stay) {
		t.Errorf("%v are left: %v", left, err)
	}
}

// FuzzPiece also gives any value a valid footer.
func FuzzPiece(f *testing.F) {
	d, path, _ := newPiece(f)
	intact, err := os.ReadFile(path)
	must(f, err)
	value := bytes.Index(intact, []byte(`{"name":"`+testPiece))
	f.Add(intact[:value], intact[value:len(intact)-footerBytes])
	f.Add(intact, []byte(nil))
	f.Fuzz(func(t *testing.T, content, value []byte) {
		if len(value) > 0 {
			content = appendFooter(append(slices.Clone(content), value...), format, value)
		}
		must(t, os.WriteFile(path, content, 0o600))
		_, _, err := d.Reusable(t.Context(), testPiece, numbers, nil, func() {})
		must(t, err)
	})
}
