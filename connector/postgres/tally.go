package postgres

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// tally has the counts of each run, or a commit's changes to them. An upsert with RunColumn keeps one in the state
// table. Only commits change it, so it differs from the table's stamps for good once somebody else has deleted a row.
type tally map[string]counts

type counts struct {
	Records  int64 `json:"records"`  // that the run has written, including those that have lost
	Unshared int64 `json:"unshared"` // rows with its stamp
	Shared   int64 `json:"shared"`
}

func (c counts) rows() int64 { return c.Unshared + c.Shared }

// tallyPrefix and a run are a key of the state table. The engine's keys have no colon.
const tallyPrefix = "run:"

func (t tally) add(run string, c counts) {
	was := t[run]
	t[run] = counts{was.Records + c.Records, was.Unshared + c.Unshared, was.Shared + c.Shared}
}

func (t tally) addRows(s stamp, n int64) {
	if s.shared {
		t.add(s.run, counts{Shared: n})
	} else if s.run != "" {
		t.add(s.run, counts{Unshared: n})
	}
}

// keepsTally reports whether commits count the rows of each run. Without an upsert, the engine's count is enough.
func (t *target) keepsTally() bool { return t.keys != nil && t.runColumn != "" }

// lockTally keeps other commits from changing stamps between the statements of this transaction.
func (t *target) lockTally(ctx context.Context, tx session) error {
	if !t.keepsTally() {
		return nil
	}
	return lockName(ctx, tx, fmt.Sprint(statePrefix, t.oid, " ", tallyPrefix))
}

// loadTally returns the counts of all runs.
func (t *target) loadTally(ctx context.Context, tx session) (tally, error) {
	s, err := findState(ctx, tx, t.table, false)
	if err != nil || s.name == "" {
		return tally{}, err
	}
	return s.readTally(ctx, tx, "starts_with(key, $1)", tallyPrefix)
}

func (s state) readTally(ctx context.Context, tx session, condition string, arg any) (tally, error) {
	type row struct {
		Key   string
		Value []byte
	}
	rows, err := structs[row](ctx, tx, "SELECT key, value FROM "+s.name+" WHERE "+condition, arg)
	if err != nil {
		return nil, err
	}
	stored := tally{}
	for _, r := range rows {
		var c counts
		if err := json.Unmarshal(r.Value, &c); err != nil {
			return nil, refuse("the key %q of %s is damaged: restore it, or rebuild the table: %w", r.Key, s.name, err)
		}
		stored[strings.TrimPrefix(r.Key, tallyPrefix)] = c
	}
	return stored, nil
}

func (s state) addTally(ctx context.Context, tx session, changes tally) error {
	runs := slices.Collect(maps.Keys(changes))
	keys := each(runs, func(run string) string { return tallyPrefix + run })
	sums, err := s.readTally(ctx, tx, "key = ANY ($1)", keys)
	if err != nil {
		return err
	}
	values := make([][]byte, len(runs))
	for i, run := range runs {
		sums.add(run, changes[run])
		if values[i], err = json.Marshal(sums[run]); err != nil {
			return err
		}
	}
	_, err = tx.Exec(ctx, `
		INSERT INTO `+s.name+` (key, value, target) SELECT unnest($1::text[]), unnest($2::bytea[]), $3::oid
		ON CONFLICT (key) DO UPDATE SET value = EXCLUDED.value`, keys, values, s.target)
	return err
}
