//go:build integration

package postgres

import (
	"testing"

	"fletch/fault"
)

func stopped(t *testing.T, err error, text string) {
	t.Helper()
	refused(t, err, text)
	if refused(t, err, "--adopt"); !fault.IsStop(err) {
		t.Errorf("%v is not a stop", err)
	}
}

func TestRebuildKeepsOthersRows(t *testing.T) {
	t.Parallel()
	for name, options := range map[string][]WriteOption{
		"append":            nil,
		"upsert":            {Upsert("id")},
		"replace":           {Replace()},
		"append with a run": {RunColumn("run")},
		"upsert with a run": {Upsert("id"), RunColumn("run")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPipeline(t, options...)
			p.night(event{1, 0, "a"})
			p.night(event{2, 0, "b"}, event{3, 0, "b"})
			p.exec("DELETE FROM events WHERE id = 2", "VACUUM (FULL, FREEZE) events")
			must(t, p.rebuild(event{1, 0, "c"}, event{2, 0, "c"}))

			p.exec("DELETE FROM events WHERE id = 2", "INSERT INTO events VALUES (9, 0, 'other')")
			stopped(t, p.rebuild(event{1, 0, "d"}), "erase 1 row ")
			p.expect("SELECT name FROM events ORDER BY id", "c other")
			p.adopt = true
			must(t, p.rebuild(event{1, 0, "d"}))
			p.expect("SELECT name FROM events", "d")
		})
	}
}

func TestRebuildSeesThroughStamps(t *testing.T) {
	t.Parallel()
	p := newPipeline(t, Upsert("id"), KeepNewer("at"), RunColumn("run"))
	p.night(event{1, 0, "a"})
	p.exec("ALTER TABLE events ALTER at TYPE bigint") // it rewrites the rows
	must(t, p.rebuild(event{1, 0, "a"}))

	p.exec("INSERT INTO events SELECT 2, 5, 'copy', run FROM events")
	stopped(t, p.rebuild(), "have written only 1")
	p.exec("UPDATE events SET run = NULL WHERE id = 2")
	p.night(event{2, 4, "loses"})
	stopped(t, p.rebuild(), "erase 1 row ")

	p.writer = p.user("GRANT INSERT, DELETE, UPDATE, SELECT (id, at, name, run) ON events TO USER",
		"GRANT CREATE ON SCHEMA public TO USER", "GRANT ALL ON "+p.text(stateTables)+" TO USER")
	stopped(t, p.rebuild(), "needs SELECT")
}

func TestRedoKeepsOthersRows(t *testing.T) {
	t.Parallel()
	for _, options := range [][]WriteOption{{Replace()}, {Upsert("id"), RunColumn("run")}} {
		for _, first := range [][]event{nil, {{1, 0, "a"}}} {
			p := newPipeline(t, options...)
			p.night(first...)
			p.exec("INSERT INTO events VALUES (9, 0, 'other')")
			stopped(t, p.redo(0, event{9, 0, "b"}), " 1 row ")
			p.adopt = true
			must(t, p.redo(0, event{9, 0, "b"}))
			p.expect("SELECT name FROM events", "b")
		}
	}
}
