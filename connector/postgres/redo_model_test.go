//go:build integration

package postgres

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"fletch/test/seed"
)

// upsertModel remembers all records of all runs, which the table can't.
type upsertModel struct {
	*pipeline
	random    *rand.Rand
	keepNewer bool
	keys      int
	writers   map[int]map[int]bool // the runs that have ever had each key
	erased    map[int]bool         // keys, which no run gains afterwards
}

// replay returns the rows that the runs leave in an empty table, and the run of each.
func (m *upsertModel) replay() (rows map[int]event, owners map[int]int) {
	rows, owners = map[int]event{}, map[int]int{}
	for run, records := range m.runs {
		for _, e := range records {
			if old, ok := rows[e.ID]; !m.erased[e.ID] && (!ok || !m.keepNewer || e.At > old.At) {
				rows[e.ID], owners[e.ID] = e, run
			}
		}
	}
	return rows, owners
}

// vary gives all records new values, drops some, changes some versions, and adds up to n keys.
func (m *upsertModel) vary(records []event, n int) (varied []event) {
	value := fmt.Sprint(m.random.Uint32())
	for _, e := range records {
		if m.random.IntN(6) == 0 {
			e.At = m.random.IntN(3)
		}
		if m.random.IntN(4) > 0 {
			varied = append(varied, event{e.ID, e.At, value})
		}
	}
	for range m.random.IntN(n + 1) {
		if id := m.random.IntN(m.keys); !m.erased[id] && indexOf(varied, id) < 0 {
			varied = append(varied, event{id, m.random.IntN(3), value})
		}
	}
	return varied
}

func indexOf(records []event, id int) int {
	return slices.IndexFunc(records, func(e event) bool { return e.ID == id })
}

// needsOldValue reports whether a redo withdraws a row whose key another run has had.
func (m *upsertModel) needsOldValue(run int, records []event) bool {
	rows, owners := m.replay()
	for id, row := range rows {
		at := indexOf(records, id)
		withdrawn := at < 0 || m.keepNewer && records[at].At < row.At
		if owners[id] == run && withdrawn && len(m.writers[id]) > 1 {
			return true
		}
	}
	return false
}

// mayRevive reports whether a redo may write a key of which the table can't tell whether it was erased.
func (m *upsertModel) mayRevive(run int, records []event) bool {
	hasErased := slices.ContainsFunc(records, func(e event) bool { return m.erased[e.ID] })
	sameKeys := slices.EqualFunc(records, m.runs[run], func(a, b event) bool { return a.ID == b.ID && a.At == b.At })
	for id := range m.erased {
		if m.writers[id][run] || len(m.writers[id]) > 1 {
			return hasErased || !sameKeys
		}
	}
	return false
}

func (m *upsertModel) step() {
	switch choice := m.random.IntN(12); {
	case len(m.runs) < 3 || choice < 2:
		m.night(m.vary(nil, 5)...)
	case choice == 2:
		id := m.random.IntN(m.keys)
		m.erased[id] = true
		m.exec(fmt.Sprint("DELETE FROM events WHERE id = ", id))
	default:
		run := m.random.IntN(len(m.runs))
		records := m.vary(m.runs[run], 2)
		mayStop := m.needsOldValue(run, records) || m.mayRevive(run, records)
		if err := m.redo(run, records...); err != nil && (!mayStop || code(err) != "") {
			m.t.Fatalf("the redo of run %d of %v with %v: %v", run, m.runs, records, err)
		}
	}
	for run, records := range m.runs {
		for _, e := range records {
			if m.writers[e.ID] == nil {
				m.writers[e.ID] = map[int]bool{}
			}
			m.writers[e.ID][run] = true
		}
	}
}

func (m *upsertModel) verify() {
	rows, owners := m.replay()
	want := each(slices.Sorted(maps.Keys(rows)), func(id int) string {
		return fmt.Sprintf("%d|%d|%s|%s", id, rows[id].At, rows[id].Name, runTag(owners[id]))
	})
	m.expect("SELECT id, at, name, rtrim(run, ' +') FROM events ORDER BY id", strings.Join(want, " "))
}

func TestRedoEqualsReplay(t *testing.T) {
	t.Parallel()
	random := seed.Rand(t)
	for history := range 3 {
		m := &upsertModel{
			pipeline:  newPipeline(t, Upsert("id"), RunColumn("run")),
			random:    random,
			keepNewer: history > 0,
			keys:      4 + 2*history,
			writers:   map[int]map[int]bool{},
			erased:    map[int]bool{},
		}
		if m.keepNewer {
			m.options = append(m.options, KeepNewer("at"))
		}
		for range 20 {
			m.step()
			m.verify()
		}
	}
}
