package join

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/budget"
)

// restricting is a source of items that leaves out all the rows that it may.
type restricting struct {
	exec.Source
	calls *int
}

func (s restricting) Restrict(p exec.Pushdown) {
	for _, r := range p.Restrictions {
		*s.calls++
		src := s.Source.(*optest.RecordsSource[item])
		name := src.Codec.Schema().Field(r.Column).Name
		src.Rows = slices.DeleteFunc(src.Rows, func(it item) bool {
			if map[string]bool{"Maybe": !it.Maybe.Valid, "MaybeSparse": !it.MaybeSparse.Valid, "MaybeText": !it.MaybeText.Valid}[name] {
				return !r.Nulls
			}
			k := map[string]int64{
				"Dense": int64(it.Dense), "Sparse": it.Sparse, "Low": int64(it.Low), "Maybe": it.Maybe.Value, "MaybeSparse": it.MaybeSparse.Value,
				"Text": exec.TextKey(it.Text), "MaybeText": exec.TextKey(it.MaybeText.Value),
			}[name]
			return k < r.Keys.Min || k > r.Keys.Max || r.Keys.Has(k) == 0
		})
	}
}

// filterRun is a task that writes one input of a join.
type filterRun struct {
	crowded bool // the process has no common memory left
	feed    func(t *exec.Task, in *items, to exec.Stream) error
}

// scatter returns the IDs that the task writes.
func (f filterRun) scatter(t *testing.T, kind string, in [2]*items, side int) (ids []int64, err error) {
	pool := budget.NewPool(64<<20, 1, 1)
	port := optest.PortFunc(func(rec arrow.Record, _ []uint32) error {
		typ := in[side].Type
		d, one := typ.Codec().NewDecoder(), typ.Make(1).First
		err := d.Reset(rec)
		for row := 0; row < d.Len() && err == nil; row++ {
			d.Read(one, row, 1)
			ids = append(ids, in[side].id(one))
		}
		return err
	})
	err = optest.RunInPool(t, &exec.Task{FiltersJoin: true}, pool, func(task *exec.Task) error {
		others := pool.NewCommon()
		defer others.Close()
		if f.crowded && !others.Take(16<<20) {
			t.Error("the common memory can't be taken")
		}
		defer func() { task.Share.Give(task.SideBytes()) }() // as the end of the attempt does
		in[1-side].asSideInput(task)
		task.Stage().Sides = task.Program()[0].Inputs[1-side:][:1]
		j, _ := joinItems(kind, in, nil)
		s := j.Scatter(task, side, port, 3)
		err := errors.Join(f.feed(task, in[side], s), s.Finish())
		if filters := !j.Alone[side]; (task.SideBytes() > 0) != (f.crowded && filters) {
			t.Errorf("the task's own set of keys takes %d bytes", task.SideBytes())
		}
		return err
	})
	return ids, err
}

func pullItems(t *exec.Task, in *items, to exec.Stream) error {
	src := in.source(optest.Arriving(t), nil)
	t.SwapSource(src)
	return exec.Pull(t, src, in.Type, to)
}

// TestKeyFilter expects each record that has a match, few of the others, and the same ones however the task runs.
func TestKeyFilter(t *testing.T) {
	optest.CollectRarely(t)
	r, restricted := rand.New(rand.NewPCG(1, 2)), 0
	variants := map[string]filterRun{
		"without common memory": {true, pullItems},
		"from a function":       {false, func(_ *exec.Task, in *items, to exec.Stream) error { in.send(to); return nil }},
		"from a source that restricts": {false, func(t *exec.Task, in *items, to exec.Stream) error {
			src := restricting{in.source(optest.Arriving(t), nil), &restricted}
			t.SwapSource(src)
			return exec.Pull(t, src, in.Type, to)
		}},
	}
	for _, key := range append([][]string{{"Dense", "Text"}}, itemKeys...) { // a source can test the first part of that key
		for side, other := range []int{300, 100} {
			var in [2]*items
			in[side], in[1-side] = drawItems(r, key, 1000, ""), drawItems(r, key, other, "")
			matched := map[int64]bool{}
			for _, p := range nestedLoops(in)["inner"] {
				matched[[]int64{p.Left, p.Right}[side]] = true
			}
			want, err := filterRun{feed: pullItems}.scatter(t, "inner", in, side)
			if err != nil || len(matched) == 0 || len(want) > len(matched)+20 || !slices.IsSorted(want) || len(slices.Compact(slices.Clone(want))) != len(want) {
				t.Fatalf("by %v: %d records are written, %d have a match; error %v", key, len(want), len(matched), err)
			}
			for id := range matched {
				if !slices.Contains(want, id) {
					t.Errorf("by %v: record %d has a match, but is dropped", key, id)
				}
			}
			for name, run := range variants {
				if got, err := run.scatter(t, "inner", in, side); err != nil || !slices.Equal(got, want) {
					t.Errorf("by %v, %s: %d records are written, otherwise %d; error %v", key, name, len(got), len(want), err)
				}
			}
		}
	}
	if restricted == 0 {
		t.Error("no source was restricted")
	}
}

// TestKeyFilterKeepsRecordsAlone has an empty other input. Only records that make results without a match are written.
func TestKeyFilterKeepsRecordsAlone(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for kind, want := range map[string][2]int{"inner": {}, "semi": {}, "left": {50, 0}, "anti": {50, 0}, "right": {0, 50}, "full": {50, 50}} {
		for side := range want {
			var in [2]*items
			in[side], in[1-side] = drawItems(r, itemKeys[0], 50, ""), drawItems(r, itemKeys[0], 0, "")
			if got, err := (filterRun{feed: pullItems}).scatter(t, kind, in, side); err != nil || len(got) != want[side] {
				t.Errorf("%s join: %d records of input %d are written, want %d; error %v", kind, len(got), side, want[side], err)
			}
		}
	}
}

// TestKeyFilterFails has another input that ends with an error. A part of its keys must not be taken for all.
func TestKeyFilterFails(t *testing.T) {
	r, lost := rand.New(rand.NewPCG(1, 2)), errors.New("lost")
	in := [2]*items{drawItems(r, itemKeys[0], 50, ""), drawItems(r, itemKeys[0], 50, "")}
	for _, crowded := range []bool{false, true} {
		closed := 0
		_, err := filterRun{crowded, func(task *exec.Task, records *items, to exec.Stream) error {
			task.SideInput = func(_, _, _ int) (exec.Source, error) {
				first := optest.Must(in[rightSide].source(optest.Arriving(task), nil).Next())
				return optest.EndingWith([]arrow.Record{first}, lost, &closed), nil
			}
			return pullItems(task, records, to)
		}}.scatter(t, "inner", in, leftSide)
		if !errors.Is(err, lost) || closed != 1 {
			t.Errorf("error %v, and the other input was closed %d times", err, closed)
		}
	}
}
