package local_test

import (
	"fmt"
	"iter"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
	"fletch/format/textio"
	"fletch/local"
)

func decimalText(n int64) string { return fmt.Sprint(n) }

// TestPartitionsAreParts has empty partitions at both ends and in between.
func TestPartitionsAreParts(t *testing.T) {
	choose := func(n int64) int { return 1 + 2*int(n%2) }
	for _, test := range []struct {
		orders    []engine.Order[int64]
		even, odd string
	}{
		{nil, "0\n2\n4\n", "1\n3\n5\n"},
		{[]engine.Order[int64]{engine.Desc(func(n int64) int64 { return n / 4 })}, "4\n0\n2\n", "5\n1\n3\n"},
	} {
		for _, config := range []local.Config{{}, {Partitions: 2}, {Partitions: 9, Parallelism: 5}} {
			job, dir := engine.NewJob("parts"), filepath.Join(t.TempDir(), "out")
			textio.Write(engine.Map(engine.PartitionBy(engine.Range(job, 0, 6), 6, choose, test.orders...), decimalText), dir)
			if _, err := local.Run(t.Context(), job, config); err != nil {
				t.Fatal(err)
			}
			want := map[string]string{}
			for i, text := range []string{"", test.even, "", test.odd, "", ""} {
				want[fmt.Sprintf("part-%05d.txt", i)] = text
			}
			if got := parts(files(t, dir)); !maps.Equal(got, want) {
				t.Errorf("with %+v, the parts are %q", config, got)
			}
		}
	}
}

// TestPartitionsSurviveStorage passes the partitions through each operator that stores its input in order.
func TestPartitionsSurviveStorage(t *testing.T) {
	type lines = engine.Dataset[string]
	for name, store := range map[string]func(lines) lines{
		"Checkpoint": func(in lines) lines { return engine.Checkpoint(engine.Checkpoint(in, "a", ""), "b", "") },
		"Enumerate":  func(in lines) lines { return engine.Values(engine.Enumerate(in)) },
		"its own Lookup": func(in lines) lines {
			engine.NewLookup(engine.Count(in))
			return pass(in, func(string) error { return nil })
		},
	} {
		job, dir := engine.NewJob("stored"), filepath.Join(t.TempDir(), "out")
		parted := engine.PartitionBy(engine.Range(job, 0, 4), 5, func(n int64) int { return 1 + 2*int(n%2) })
		textio.Write(store(engine.Map(parted, decimalText)), dir)
		if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
			t.Fatal(err)
		}
		got := parts(files(t, dir))
		if len(got) != 5 || got["part-00001.txt"] != "0\n2\n" || got["part-00003.txt"] != "1\n3\n" {
			t.Errorf("after %s, the parts are %q", name, got)
		}
	}
}

func TestPartitionOutOfRange(t *testing.T) {
	lines := func() engine.Dataset[string] {
		numbers := engine.Range(engine.NewJob("range"), -1, 4)
		return engine.Map(engine.PartitionBy(numbers, 3, func(n int64) int { return int(n) }), decimalText)
	}
	const want = "(-1): the function chooses partition -1, but must return a number from 0 to 2"
	if _, _, _, err := writeLines(t, lines(), local.Config{}); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("the error is %v", err)
	}
	got, failed, _, err := writeLines(t, lines(), local.Config{MaxFailedRecords: 2})
	if err != nil || strings.Join(got, "") != "0\n1\n2\n" || strings.Count(failed, "\n") != 2 {
		t.Errorf("got %q, and the quarantine %s: %v", got, failed, err)
	}
}

// TestPartitionBeforeReducer has the order of Hadoop. It is refused unless the partitions have another use.
func TestPartitionBeforeReducer(t *testing.T) {
	same := func(n int64) int64 { return n }
	reduce := func(in numbers) numbers {
		return engine.ProcessGroups(engine.KeyBy(in, same), func(*engine.Task, int64, iter.Seq[int64], func(int64)) error { return nil })
	}
	type seq = iter.Seq[int64]
	type median struct{ Of float64 }
	for refuser, build := range map[string]func(parts, others numbers) numbers{
		"Distinct":      func(parts, _ numbers) numbers { return engine.Distinct(parts) },
		"DistinctBy":    func(parts, _ numbers) numbers { return engine.DistinctBy(parts, same) },
		"ProcessGroups": func(parts, _ numbers) numbers { return reduce(engine.Values(engine.KeyBy(parts, same))) },
		"ProcessCoGroups": func(parts, others numbers) numbers {
			return engine.ProcessCoGroups(engine.KeyBy(others, same), engine.KeyBy(parts, same),
				func(*engine.Task, int64, seq, seq, func(int64)) error { return nil })
		},
		"Summarize.quantiles": func(parts, _ numbers) numbers {
			all := engine.Summarize(parts, func(n *int64, m *median) agg.Columns { return agg.Columns{agg.Median(&m.Of, n)} })
			return engine.Map(all, func(m median) int64 { return int64(m.Of) })
		},
		"": func(parts, _ numbers) numbers { // it is written too, or gives a slow function its tasks
			csvio.Write(engine.KeyBy(parts, same), filepath.Join(t.TempDir(), "parts"))
			return engine.Union(reduce(parts), reduce(engine.Map(engine.PartitionBy(parts, 2, func(int64) int { return 1 }), same)))
		},
	} {
		all := engine.Range(engine.NewJob("order"), 0, 1)
		_, err := local.Collect(t.Context(), build(engine.PartitionBy(all, 2, func(int64) int { return 0 }), all))
		isRefused := err != nil && strings.Contains(err.Error(), "): "+refuser+" (") && strings.Contains(err.Error(), "put PartitionBy after it")
		if refuser == "" && err != nil || refuser != "" && !isRefused {
			t.Errorf("%s: the error is %v", refuser, err)
		}
	}
}

func TestPartitionMistakes(t *testing.T) {
	first := func(int64) int { return 0 }
	for want, build := range map[string]func(numbers) numbers{
		"is below 1":          func(in numbers) numbers { return engine.PartitionBy(in, 0, first) },
		"the function is nil": func(in numbers) numbers { return engine.PartitionBy(in, 1, nil) },
		"use Asc or Desc":     func(in numbers) numbers { return engine.PartitionBy(in, 1, first, engine.Order[int64]{}) },
	} {
		_, err := local.Collect(t.Context(), build(engine.Range(engine.NewJob("wrong"), 0, 1)))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want %q", err, want)
		}
	}
}
