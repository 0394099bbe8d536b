//go:build spark

package tables

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/local"
)

// checkNewRows runs OnlyNewRows from state i to the next one, and to a later one.
func (c *checker) checkNewRows(ctx context.Context, i int) {
	for _, j := range []int{i + 1, i + 2 + c.rng.IntN(6)} {
		if j >= len(c.States) || c.States[i].Version < 0 {
			return
		}
		c.checkAppended(ctx, i, j)
		if !slices.ContainsFunc(c.States[i+1:j+1], state.rollsBack) {
			c.checkSkipped(ctx, i, j)
		}
	}
}

// checkAppended requires a refusal if rows of state i are gone in state j. It allows one after any change that might have removed rows.
func (c *checker) checkAppended(ctx context.Context, i, j int) {
	want := keysOf(c.States[j].Rows)
	got, refusal, err := runTwice(ctx, c.table.onlyNewRows(), c.States[i], c.States[j])
	kind := "increments"
	says := func(text string, after func(state) bool) bool {
		return refusal != nil && strings.Contains(refusal.Error(), text) && slices.ContainsFunc(c.States[i+1:j+1], after)
	}
	if says("--rebuild", state.mayRemove) || says("selects the earlier", state.rollsBack) {
		kind, refusal, want = "refusals", nil, keysOf(c.States[i].Rows)
	}
	c.record(kind, j, errors.Join(err, refusal, got.between(want, want)), "since", i)
}

// checkSkipped requires the rows of all appends. A change of another kind may count as an append if it has only added rows.
func (c *checker) checkSkipped(ctx context.Context, i, j int) {
	required := keysOf(c.States[i].Rows)
	var optional lines
	for k := i + 1; k <= j; k++ {
		before, after := keysOf(c.States[k-1].Rows), keysOf(c.States[k].Rows)
		if !c.States[k].mayRemove() {
			required = append(required, after.without(before)...)
		} else if len(before.without(after)) == 0 {
			optional = append(optional, after.without(before)...)
		}
	}
	got, refusal, err := runTwice(ctx, c.table.onlyNewRows().skipChanges(), c.States[i], c.States[j])
	c.record("skips", j, errors.Join(err, refusal, got.between(required, slices.Concat(required, optional))), "since", i)
}

// runTwice appends a query's keys to a new output, up to one state and then up to another. It returns all keys in the output. refusal is
// the error of the second run.
func runTwice(ctx context.Context, q Query, first, second state) (keys lines, refusal, err error) {
	dir, err := os.MkdirTemp("", "new-rows-")
	if err != nil {
		return nil, nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	output := filepath.Join(dir, "output")
	run := func(s state) error {
		job := engine.NewJob("tables")
		parquetio.WriteWith(dataset[key](job, q.version(s.Version)), output, sink.Append())
		_, err := local.Run(ctx, job, config)
		return err
	}
	if err := run(first); err != nil {
		return nil, nil, fmt.Errorf("first run: %w", err)
	}
	refusal = run(second)
	if parts, err := filepath.Glob(filepath.Join(output, "*.parquet")); len(parts) == 0 {
		return nil, refusal, err
	}
	records, err := local.CollectWith(ctx, parquetio.Read[key](engine.NewJob("output"), output), config)
	return linesOf(rowsOf(elements(records))), refusal, err
}
