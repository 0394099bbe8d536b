package plan_test

import (
	"fmt"
	"strings"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/plantest"
)

// TestDiffOfPaths moves the working directory, gives outputs new names, and swaps paths as a job does that ranges over a Go map.
func TestDiffOfPaths(t *testing.T) {
	const job = "read /home/in/a | Map | write /home/out/a\nread /home/in/b | Map | write /home/out/b"
	const union = "a = read /home/in/a\nb = read /home/in/b\nc = union a b\nc | write /home/out"
	for _, c := range []struct {
		name, submitted, here, want string
	}{
		{"same", job, job, ""},
		{"relative", job, "read in/a | Map | write ../out/a\nread in/b | Map | write ./out/b", ""},
		{"the directory", "read /home/in | write /home/out", "read . | write /elsewhere/out", ""},
		{"new names", job, "read in/a | Map | write out/monday\nread in/b | Map | write out/tuesday", ""},
		{"inputs swapped", job, "read in/b | Map | write out/a\nread in/a | Map | write out/b", "has here the path in/b, which was submitted as that of operator 3"},
		{"outputs swapped", job, "read in/a | Map | write out/b\nread in/b | Map | write out/a", "has here the path out/b, which was submitted as that of operator 5"},
		{"inputs in turn", job + "\nread /home/in/c | write /home/out/c", "read in/b | Map | write out/a\nread in/c | Map | write out/b\nread in/a | write out/c", "has here the path in/b"},
		{"the day before", "read /in/3 | write /out\nread /in/2 | Map | write /old\nread /in/1 | Filter | write /older", "read /in/2 | write /out\nread /in/1 | Map | write /old\nread /in/0 | Filter | write /older", ""},
		{"union", union, strings.NewReplacer("in/a", "in/b", "in/b", "in/a").Replace(union), ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			want, err := plantest.Parse(c.submitted)
			if err != nil {
				t.Fatal(err)
			}
			have, err := plantest.Parse(c.here)
			if err != nil {
				t.Fatal(err)
			}
			if err := plan.Diff(want, have); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("Diff() = %v, want %q in it", err, c.want)
			}
		})
	}
}

// TestDiffOfRecords has a source make others here, for one task and for several.
func TestDiffOfRecords(t *testing.T) {
	for _, c := range []struct {
		name  string
		items int64 // of 1 KiB
		given []uint64
		want  string
	}{
		{"same", 100_000, []uint64{1, 2}, ""},
		{"not known", 100_000, nil, ""},
		{"another order", 100_000, []uint64{1, 3}, "another order"},
		{"others", 100_000, []uint64{2, 2}, "other records here than"},
		{"another order for one task", 1000, []uint64{1, 3}, ""},
		{"others for one task", 1000, []uint64{2, 2}, "other records here than"},
	} {
		t.Run(c.name, func(t *testing.T) {
			build := func(given []uint64) *plan.Graph {
				g := twoSinks(t)
				g.Nodes[0].Source = &plan.Input{Items: c.items, ItemBytes: 1 << 10}
				g.Nodes[0].Given = given
				return g
			}
			if err := plan.Diff(build(c.given), build([]uint64{1, 2})); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("Diff() = %v, want %q in it", err, c.want)
			}
		})
	}
}
