//go:build spark

package tables

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"reflect"
	"slices"
)

const conditionsPerState = 12

// checker reads one table in all ways.
type checker struct {
	history
	table    Query
	readers  map[string]Reader // by state.Type
	rng      *rand.Rand
	counts   map[string]int // of the comparisons, by kind
	failures []error
}

// Check compares the table in a directory with its history, and returns how many comparisons of each kind it has made.
func Check(ctx context.Context, dir string, seed uint64, readers map[string]Reader) (map[string]int, error) {
	h, err := loadHistory(dir)
	if err != nil {
		return nil, err
	}
	c := checker{
		history: h, table: Query{name: filepath.Join(dir, "table"), isIceberg: h.States[0].Metadata != ""},
		readers: readers, rng: rand.New(rand.NewPCG(seed, 0)), counts: map[string]int{},
	}
	for i := range h.States {
		c.checkState(ctx, i)
		c.checkNewRows(ctx, i)
	}
	last := len(h.States) - 1
	c.record("latest", last, expect(ctx, readers[h.States[last].Type], c.table, linesOf(h.States[last].Rows)))
	for name, keys := range h.Refs {
		c.record("refs", last, expect(ctx, Read[key], c.table.ref(name), linesOf(keys)), name)
	}
	return c.counts, errors.Join(c.failures...)
}

// record counts a comparison of state i, and keeps its error.
func (c *checker) record(kind string, i int, err error, details ...any) {
	c.counts[kind]++
	if err != nil {
		s := c.States[i]
		c.failures = append(c.failures, fmt.Errorf("state %d (%s, version %d), %s %v: %w", i, s.Change, s.Version, kind, details, err))
	}
}

// at returns the query for state i. In Iceberg, not every state has a snapshot of its own.
func (c *checker) at(i int) Query {
	q := c.table
	if !q.isIceberg {
		return q.version(c.States[i].Version)
	}
	q.name = filepath.Join(q.name, "metadata", c.States[i].Metadata)
	return q
}

func (c *checker) checkState(ctx context.Context, i int) {
	s := c.States[i]
	read, want := c.readers[s.Type], linesOf(s.Rows)
	records, err := read(ctx, c.at(i))
	if err == nil {
		err = linesOf(rowsOf(records)).between(want, want)
	}
	c.counts["rows"] += len(want)
	if c.record("states", i, err); err != nil || s.Version < 0 {
		return
	}
	c.record("times", i, expect(ctx, Read[key], c.table.asOf(s.Time), keysOf(s.Rows)))
	if c.table.isIceberg && i == slices.IndexFunc(c.States, func(other state) bool { return other.Version == s.Version }) {
		c.record("snapshots", i, expect(ctx, read, c.table.version(s.Version), want))
	}
	for range min(conditionsPerState, 4*len(records)) {
		cond := randomCondition(c.rng, records)
		matching := rowsOf(slices.DeleteFunc(slices.Clone(records), func(r reflect.Value) bool { return !cond.matches(r) }))
		if c.rng.IntN(3) == 0 {
			c.record("conditions", i, expect(ctx, read, c.at(i).where(cond), linesOf(matching)), cond)
		} else {
			c.record("conditions", i, expect(ctx, Read[key], c.at(i).where(cond), keysOf(matching)), cond, "reading only keys")
		}
	}
}

func expect(ctx context.Context, read Reader, q Query, want lines) error {
	records, err := read(ctx, q)
	if err != nil {
		return err
	}
	return linesOf(rowsOf(records)).between(want, want)
}
