package agg_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/local"
)

type revision struct {
	Number  int
	ID      string
	Version int
	Stars   engine.Optional[int]
	Padding [20]int64
}

// TestBestOfManyKeys has wide records, of which some are folded and some bypass the combiner. Their key crosses the
// shuffle only once.
func TestBestOfManyKeys(t *testing.T) {
	type result struct {
		ID            string
		Latest, Worst revision
	}
	const keys = 12_000
	records, want := make([]revision, 3*keys), make([]result, keys)
	for i := range records {
		r, w := revision{Number: i, ID: fmt.Sprintf("%020d", i%keys), Version: i % 7 / 3}, &want[i%keys]
		if i%11 == 0 { // at most once for each key
			r.Stars = engine.Some(i)
			w.Worst = r
		}
		if i < keys || r.Version > w.Latest.Version {
			w.ID, w.Latest = r.ID, r
		}
		records[i] = r
	}
	got := collect(t, engine.Summarize(inTasks(records), func(in *revision, r *result) agg.Columns {
		return agg.Columns{
			agg.Key(&r.ID, &in.ID), agg.MinBy(&r.Worst, in, &in.Stars.Value), agg.MaxBy(&r.Latest, in, &in.Version),
		}
	}), local.Config{})
	slices.SortFunc(got, func(a, b result) int { return strings.Compare(a.ID, b.ID) })
	if !slices.Equal(got, want) {
		t.Errorf("%d results differ from the %d expected", len(got), len(want))
	}
}

// label loses its rank in a shuffle.
type label struct {
	Text string
	Rank int
}

func init() {
	engine.RegisterCodec(
		func(l label) (string, error) { return l.Text, nil },
		func(text string) (label, error) { return label{Text: text}, nil })
}

func TestBestByAFieldThatIsNotEncoded(t *testing.T) {
	labels := engine.Map(inTasks([]int{1, 2, 6, 3, 4, 5}), func(n int) label { return label{fmt.Sprint(n), n} })
	got := collect(t, engine.Summarize(labels, func(l, best *label) agg.Columns {
		return agg.Columns{agg.MaxBy(best, l, &l.Rank)}
	}), local.Config{})
	if got[0].Text != "6" {
		t.Errorf("the best is %v, want 6", got)
	}
}

// TestBestKeepsItsState pins the type of the state. The fingerprints of checkpoints and outputs have its type if a
// summary also counts distinct values, and its size decides which records the pieces of a checkpoint get.
func TestBestKeepsItsState(t *testing.T) {
	type version struct{ ID, Number int64 }
	type result struct {
		Latest version
		IDs    int64
	}
	job := engine.NewJob("test")
	engine.Summarize(engine.FromSlice(job, []version{{}}), func(in *version, r *result) agg.Columns {
		return agg.Columns{agg.MaxBy(&r.Latest, in, &in.Number), agg.CountDistinct(&r.IDs, &in.ID)}
	})
	const want = "struct<Value: struct<ID: int64, Number: int64>, By: int64, Seen: bool>"
	if folds := job.Program()[1]; !strings.Contains(folds.Type, want) {
		t.Errorf("%s has the type %s, want one with %s", folds.Op, folds.Type, want)
	}
}
