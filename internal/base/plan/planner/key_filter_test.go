package planner

import (
	"slices"
	"testing"

	"fletch/internal/base/plan"
)

func TestResultOfSelfJoinIsFiltered(t *testing.T) {
	const triangles = `edges = read links
a = edges | shuffle keep
b = edges | shuffle keep
paths = inner a b | shuffle keep
c = edges | shuffle keep
semi paths c | `
	for end, want := range map[string]bool{"shuffle combine | write count": true, "write all": false} {
		_, tasks, err := runAll(&scaled, jobOf(t, triangles+end), model{bytes: 60 << 20})
		filters := slices.ContainsFunc(slices.Concat(tasks...), func(t plan.Task) bool { return t.FiltersJoin })
		if err != nil || filters != want {
			t.Errorf("%s: it filters: %t: %v", end, filters, err)
		}
	}
}
