// Package main is a job with all that the planner decides on: a join that may be a lookup, a call, a checkpoint, a loop and a sort. Its
// arguments are a directory, and the gates at which it stops. At a gate, it creates the file GATE.reached there, and waits for GATE.open.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/textio"
	"fletch/local"
)

// counted is a number with the rounds that it has passed.
type counted = engine.KV[int64, int64]

// Job writes n + n/1000%100 + 1 in decreasing order, for each multiple n of 1000 below 5 Mi. The planner takes the source for 40 MiB.
func Job(args []string) (*engine.Job, error) {
	dir, gates := args[0], args[1:]
	gate := func(name string, in engine.Dataset[counted], round int64) engine.Dataset[counted] {
		return engine.Process(in, func(t *engine.Task, rec counted, emit func(counted)) error {
			emit(rec)
			if rec.Value != round || !slices.Contains(gates, name) {
				return nil
			}
			return pass(t, filepath.Join(dir, name))
		})
	}
	job := engine.NewJob("planned")
	numbers := engine.Filter(engine.Range(job, 0, 5<<20), func(n int64) bool { return n%1000 == 0 })
	large := gate("join", engine.KeyBy(numbers, func(n int64) int64 { return n / 1000 % 100 }), 0)
	small := engine.KeyBy(engine.Range(job, 0, 100), func(n int64) int64 { return n })
	sums := engine.JoinOn(large, small,
		func(l, r *counted) engine.Match { return engine.Equal(&l.Key, &r.Key) },
		func(l, r counted) int64 { return l.Value + r.Value })
	answers, _ := engine.Call(sums, func(_ context.Context, n int64) (counted, error) { return engine.Pair(n+1, int64(0)), nil }, engine.CallOptions[int64]{})
	last, _ := engine.Iterate(engine.Checkpoint(answers, "answers", ""), 9, func(state engine.Dataset[counted]) (engine.Dataset[counted], engine.Dataset[bool]) {
		totals := engine.Summarize(gate("loop", state, 1), func(rec, total *counted) agg.Columns {
			return agg.Columns{agg.Key(&total.Key, &rec.Key), agg.Sum(&total.Value, &rec.Value)}
		})
		next := engine.MapValues(totals, func(rounds int64) int64 { return rounds + 1 })
		return next, engine.Map(next, func(rec counted) bool { return rec.Value == 3 })
	})
	sorted := engine.SortBy(gate("sort", last, 3), engine.Desc(func(rec counted) int64 { return rec.Key }))
	textio.Write(engine.Map(sorted, func(rec counted) string { return fmt.Sprint(rec.Key, rec.Value) }), filepath.Join(dir, "out"))
	return job, nil
}

// pass waits until a gate is open.
func pass(t *engine.Task, gate string) error {
	for {
		if _, err := os.Stat(gate + ".open"); !errors.Is(err, os.ErrNotExist) {
			return err
		}
		t.Alive()
		err := t.Do(func() error {
			time.Sleep(10 * time.Millisecond)
			return os.WriteFile(gate+".reached", nil, 0o600)
		})
		if err != nil {
			return err
		}
	}
}

func main() { local.Main(Job) }
