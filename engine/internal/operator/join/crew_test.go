package join

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/budget"
)

// TestCrewBuildsTable holds four attempts at each step until each has a part of it. In some cases one of them then fails, and the others
// must build the table again.
func TestCrewBuildsTable(t *testing.T) {
	const attempts, never = 4, -1
	lost := errors.New("lost")
	for _, c := range []struct {
		key             string
		steps, failStep int // reading, decoding, marking the keys, and finding their ranks
		fails           int // the attempt; the first one leads
	}{
		{"Dense", 4, never, 0}, {"Maybe", 4, never, 0}, {"MaybeSparse", 2, never, 0}, {"Text", 1, never, 0},
		{"Dense", 4, 1, 0}, {"Dense", 4, 1, 1}, {"Maybe", 4, 2, 2}, {"Dense", 4, 3, 0}, {"Dense", 4, 3, 3},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			r := rand.New(rand.NewPCG(1, uint64(c.steps+c.failStep)))
			in := [2]*items{drawItems(r, []string{c.key}, 3000, ""), {listed: true}}
			for in[rightSide].listed { // one attempt decodes those
				in[rightSide] = drawItems(r, []string{c.key}, crewRows, "")
			}
			var begun atomic.Int64
			gates := make([]sync.WaitGroup, c.steps)
			for i := range gates {
				gates[i].Add(attempts)
			}
			led := make(chan struct{})
			hold := func(attempt int) {
				n := int(begun.Add(1) - 1)
				if n == 0 {
					close(led)
				}
				if step := n / attempts; step < c.steps && (c.failStep == never || step <= c.failStep) {
					gates[step].Done()
					if gates[step].Wait(); step == c.failStep && attempt == c.fails {
						panic(lost)
					}
				}
			}

			pool, tables, want := budget.NewPool(512<<20, attempts, attempts), new(exec.State), nestedLoops(in)["left"]
			before, errs := pool.Used(), make([]error, attempts)
			var all sync.WaitGroup
			for i := range errs {
				all.Go(func() {
					task := &exec.Task{Shared: tables, ObservePart: func(int) func() { hold(i); return func() {} }}
					errs[i] = optest.RunInPool(t, task, pool, func(task *exec.Task) error {
						var got []idPair
						j, to := joinItems("left", in, &got)
						in[rightSide].asSideInput(task)
						s := j.Probe(task, leftSide, to)
						in[leftSide].send(s)
						if slices.SortFunc(got, compareIDs); !slices.Equal(got, want) {
							t.Errorf("attempt %d has %d pairs, want %d others", i, len(got), len(want))
						}
						return s.Finish()
					})
					task.Share.Close()
				})
				<-led
			}
			all.Wait()
			if tables.Close(); pool.Used() != before {
				t.Errorf("%d bytes were not given back", pool.Used()-before)
			}
			failed := slices.DeleteFunc(errs, func(err error) bool { return err == nil })
			if c.failStep != never && (len(failed) != 1 || !errors.Is(failed[0], lost)) || c.failStep == never && (len(failed) > 0 || int(begun.Load()) != c.steps*attempts) {
				t.Errorf("%d parts have begun; the errors are %v", begun.Load(), failed)
			}
		})
	}
}
