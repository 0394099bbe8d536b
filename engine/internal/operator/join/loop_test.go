package join

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/budget"
	"fletch/test/seed"
)

// joinLoop runs the rounds of a join with a constant input, in one process.
type joinLoop struct {
	*joinInputs
	kind     string
	constant int
	fetches  bool
	writers  string
	pool     *budget.Pool
	kept     exec.State
	rounds   int
}

// run checks the results of some rounds, and returns how many of them have read the constant input.
func (l *joinLoop) run(t *testing.T, rounds int) (reads int) {
	t.Helper()
	want, spill := l.naive(l.kind), new(optest.MemorySpill)
	defer spill.Close()
	for range rounds {
		var got []string
		j, to := l.of(l.kind, func(s string) bool { got = append(got, s); return true }).compile()
		j.Constant[l.constant] = true
		task := &exec.Task{Shared: new(exec.State), Kept: &l.kept, Rounds: l.rounds, Fetches: l.fetches, Spill: spill}
		task.Writers = func(int) string { return l.writers }
		var in [2]countedSource
		err := optest.RunInPool(t, task, l.pool, func(task *exec.Task) error {
			task.Program()[0].Inputs = []int{7, 7}
			in[leftSide].Source = optest.NewSource(optest.Arriving(task), l.lc, l.left, 50)
			in[rightSide].Source = optest.NewSource(optest.Arriving(task), l.rc, l.right, 50)
			return j.Run(task, &in[leftSide], &in[rightSide], to)
		})
		task.Share.Close()
		if slices.Sort(got); err != nil || !slices.Equal(got, want) {
			t.Fatalf("%s join, round %d: %d records, want %d: %v", l.kind, l.rounds, len(got), len(want), err)
		}
		l.rounds, reads = l.rounds+1, reads+int(min(in[l.constant].rows, 1))
	}
	return reads
}

func TestKeptTables(t *testing.T) {
	inputs := newJoinInputs(t, seed.Rand(t), 1000, 1000, 1000)
	for _, kind := range joinKinds {
		for side := range 2 {
			for memory, want := range map[int64]int{1 << 30: 2, joinShare: 4} {
				pool := budget.NewPool(memory, 1, 1)
				l := &joinLoop{joinInputs: inputs, kind: kind, constant: side, fetches: true, pool: pool}
				reads := l.run(t, 4)
				if l.kept.Close(); reads != want || pool.Used() != 0 {
					t.Errorf("%s join in %d bytes: %d reads, %d bytes left", kind, memory, reads, pool.Used())
				}
			}
		}
	}
}

func TestTableIsKeptOnceItPays(t *testing.T) {
	for name, c := range map[string]struct{ constant, other, keys, reads int }{
		"all match":   {400, 40, 10, 13},
		"few match":   {1000, 20, 200, 5},
		"it is small": {40, 400, 100, 2},
	} {
		inputs := newJoinInputs(t, seed.Rand(t), c.constant, c.other, c.keys)
		l := &joinLoop{joinInputs: inputs, kind: "inner", pool: budget.NewPool(1<<30, 1, 1)}
		if reads := l.run(t, 15); reads != c.reads {
			t.Errorf("%s: %d reads, want %d", name, reads, c.reads)
		}
	}
}

// After a loss, other attempts may write other records. The outdated tables must not pile up.
func TestKeptTableIsReplaced(t *testing.T) {
	r, l := seed.Rand(t), &joinLoop{kind: "full", fetches: true, pool: budget.NewPool(1<<30, 1, 1)}
	var used []int64
	for attempt := range 4 {
		l.joinInputs, l.writers = newJoinInputs(t, r, 500, 500, 500), fmt.Sprint(attempt)
		l.run(t, exec.IdleRounds+2)
		used = append(used, l.pool.Used())
	}
	if slices.Max(used) >= 2*slices.Min(used) {
		t.Errorf("the tables take %v bytes", used)
	}
}

// A large table has a hashFilter, which is used if few keys match.
func TestLargeTables(t *testing.T) {
	for _, keys := range []int{cachedRows, 20 * cachedRows} {
		b := newJoinInputs(t, seed.Rand(t), cachedRows, cachedRows, keys)
		optest.OnCoroutine(t, func(task *exec.Task) error {
			got, err := b.join(task, "full", 1000, math.MaxInt)
			if !slices.Equal(got, b.naive("full")) {
				t.Errorf("%d keys: wrong results", keys)
			}
			return err
		})
	}
}

// Each step is a stage of a loop that looks up a table. A thousand bytes may be taken in common.
func TestKeptLookups(t *testing.T) {
	pool, kept := budget.NewPool(4000, 1, 1), new(exec.State)
	for _, step := range []struct {
		name, writers string
		node          int // 0 has a constant input
		bytes, left   int64
		builds, gets  bool
	}{
		{name: "refused", bytes: 2000, builds: true},
		{name: "tried again", bytes: 400, left: 400, builds: true, gets: true},
		{name: "kept", left: 400, gets: true},
		{name: "written again", writers: "b", bytes: 300, left: 300, builds: true, gets: true},
		{name: "beside another", node: 1, bytes: 600, left: 300, builds: true, gets: true},
		{name: "evicted by another", node: 1, bytes: 900, builds: true, gets: true},
		{name: "built again", writers: "b", bytes: 300, left: 300, builds: true, gets: true},
	} {
		var tables sharedTables
		var table any
		built := false
		build := func(_ *exec.Task, _ *crew, memory inputMemory) (any, error) {
			if built = true; !memory.Take(step.bytes) {
				return nil, errNoMemory
			}
			return "table", nil
		}
		task := &exec.Task{Shared: new(exec.State), Kept: kept, Writers: func(int) string { return step.writers }}
		err := optest.RunInPool(t, task, pool, func(task *exec.Task) (err error) {
			table, err = tables.get(task, step.node, 7, step.node == 0, build)
			return err
		})
		task.Share.Close()
		tables.Close()
		if err != nil || built != step.builds || (table != nil) != step.gets || pool.Used() != step.left {
			t.Errorf("%s: built %t, got %v, %d bytes left: %v", step.name, built, table, pool.Used(), err)
		}
	}
	if kept.Close(); pool.Used() != 0 {
		t.Errorf("%d bytes are left after the loop", pool.Used())
	}
}
