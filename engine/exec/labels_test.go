package exec_test

import (
	"iter"
	"regexp"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/engine/exec"
)

var operatorLabel = regexp.MustCompile(`"operator":("(?:[^"\\]|\\.)*")`)

// currentOperator returns the label of the only goroutine that has one.
func currentOperator(t *testing.T) string {
	var text strings.Builder
	if err := pprof.Lookup("goroutine").WriteTo(&text, 1); err != nil {
		t.Error(err)
	}
	found := operatorLabel.FindStringSubmatch(text.String())
	if found == nil {
		return ""
	}
	label, err := strconv.Unquote(found[1])
	if err != nil {
		t.Error(err)
	}
	return label
}

// closing calls a function after the run.
type closing struct {
	exec.Source
	call func()
}

func (c closing) Close() error {
	c.call()
	return c.Source.Close()
}

// TestProfileLabels reads the label in functions: before and after they pass on records, while the stage finishes, and after the run.
func TestProfileLabels(t *testing.T) {
	for _, profile := range []bool{true, false} {
		var got []string
		note := func() { got = append(got, currentOperator(t)) }
		job := engine.NewJob("test")
		pointers := engine.FlatMap(engine.Range(job, 0, 1), func(n int64) iter.Seq[*int64] {
			return func(yield func(*int64) bool) {
				note()
				yield(&n) // a pointer is passed on at once
				note()
			}
		})
		keyed := engine.Map(pointers, func(*int64) engine.KV[int, int] { note(); return engine.Pair(0, 0) })
		write(engine.Reduce(engine.Union(keyed, keyed), func(a, _ int) int { note(); return a }))
		err := newJobRunner(t, job).run(0, func(task *exec.Task) exec.Source {
			task.Profile = profile
			src, err := numbers(0)
			if err != nil {
				t.Error(err)
			}
			return closing{src, note}
		})
		want := make([]string, 5)
		for i, node := range []int{1, 2, 1, 4} {
			if profile {
				want[i] = job.Program()[node].String()
			}
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("the labels are %q, want %q; error %v", got, want, err)
		}
	}
}
