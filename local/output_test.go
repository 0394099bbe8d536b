package local_test

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/local"
)

// TestOutputsThatExist lets one job after the other write to the same directory. Each text is a part.
func TestOutputsThatExist(t *testing.T) {
	out := filepath.Join(t.TempDir(), "out")
	for _, step := range []struct {
		text      string
		exists    []sink.Option
		overwrite bool
		want      string
	}{
		{"a", []sink.Option{sink.Append()}, false, "a"},
		{"b", nil, false, "a"}, // it fails
		{"c", []sink.Option{sink.Append()}, false, "a c"},
		{"d", []sink.Option{sink.Append()}, true, "a c d"},
		{"e", []sink.Option{sink.Replace()}, false, "e"},
		{"f", nil, true, "f"},
	} {
		job := engine.NewJob("exists")
		textio.WriteWith(engine.FromSlice(job, []string{step.text}), out, step.exists...)
		_, err := local.Run(t.Context(), job, local.Config{Overwrite: step.overwrite})
		all := parts(files(t, out))
		var texts []string
		for _, name := range slices.Sorted(maps.Keys(all)) {
			texts = append(texts, strings.TrimSpace(all[name]))
		}
		if got := strings.Join(texts, " "); got != step.want || (err == nil) != strings.Contains(step.want, step.text) {
			t.Errorf("after %s the output is %q, want %q; error %v", step.text, got, step.want, err)
		}
	}
}

// TestSmallResultIsOneFile finds one record in an input of several splits. Parts without records are left out, unless someone has asked for a
// number of partitions.
func TestSmallResultIsOneFile(t *testing.T) {
	found := func(job *engine.Job, n int64) engine.Dataset[string] {
		few := engine.Filter(engine.Range(job, 0, 4<<20), func(i int64) bool { return i == n })
		return engine.Map(few, func(int64) string { return "found" })
	}
	sorted := func(every int64) func(job *engine.Job) engine.Dataset[string] {
		return func(job *engine.Job) engine.Dataset[string] {
			some := engine.Filter(engine.Range(job, 0, 4<<20), func(i int64) bool { return i%every == 0 })
			return engine.SortBy(engine.Map(some, func(i int64) string { return fmt.Sprintf("%0100d", i) }), engine.Desc(func(s string) string { return s }))
		}
	}
	for name, test := range map[string]struct {
		result     func(job *engine.Job) engine.Dataset[string]
		partitions int
		want       int
	}{
		"splits":                 {func(job *engine.Job) engine.Dataset[string] { return found(job, 3<<20) }, 0, 1},
		"nothing":                {func(job *engine.Job) engine.Dataset[string] { return found(job, -1) }, 0, 1},
		"repartition":            {func(job *engine.Job) engine.Dataset[string] { return engine.Repartition(found(job, 3<<20), 4) }, 0, 4},
		"sorted":                 {sorted(20_000), 0, 1},
		"sorted 10 MB":           {sorted(50), 0, 5},
		"sorted into partitions": {sorted(20_000), 5, 5},
		"partitions":             {func(job *engine.Job) engine.Dataset[string] { return engine.Distinct(found(job, 3<<20)) }, 3, 3},
	} {
		t.Run(name, func(t *testing.T) {
			out, job := filepath.Join(t.TempDir(), "out"), engine.NewJob("small")
			textio.Write(test.result(job), out)
			summary, err := local.Run(t.Context(), job, local.Config{Partitions: test.partitions})
			if err != nil {
				t.Fatal(err)
			}
			if got := parts(files(t, out)); len(got) != test.want || summary.Outputs[0].Parts != test.want {
				t.Errorf("there are %v, %d parts in the summary, want %d", names(got), summary.Outputs[0].Parts, test.want)
			}
			if len(summary.Stages) == 0 || name == "splits" && summary.Stages[0].Tasks < 4 {
				t.Errorf("there are too few tasks: %+v", summary.Stages)
			}
		})
	}
}
