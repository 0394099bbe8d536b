//go:build integration

package postgres

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"fletch/connector"
)

type event struct {
	ID, At int
	Name   string
}

// pipeline plays the engine for the runs of a job that writes the table events.
type pipeline struct {
	*database
	writer  string // the job's URL
	options []WriteOption
	runs    [][]event
	adopt   bool
}

func newPipeline(t *testing.T, options ...WriteOption) *pipeline {
	d := newDatabase(t, "CREATE TABLE events (id int PRIMARY KEY, at int, name text, run text)")
	return &pipeline{database: d, writer: d.url, options: options}
}

func runTag(run int) string { return fmt.Sprint("job/", run) }

// stageRun returns the functions that check and commit the records of a run.
func stageRun[T any](p *pipeline, run string, redo *connector.Redo, records []T) (check, commit func() error) {
	p.t.Helper()
	s, ctx, id := newSink[T](p.writer, "events", p.options...), p.t.Context(), fmt.Sprint(names.Add(1))
	must(p.t, s.Begin(ctx, id))
	r, err := s.Write(ctx, id, "attempt", slices.Values(records))
	must(p.t, err)
	c := connector.Change{Key: id, New: []byte("done"), Run: run, Redo: redo}
	check = func() error { return s.CheckRedo(ctx, id, []receipt{r}, *redo) }
	return check, func() error { return s.CommitWith(ctx, id, []receipt{r}, c) }
}

// commitRun also verifies that CheckRedo predicts the outcome.
func commitRun[T any](p *pipeline, run string, redo *connector.Redo, records ...T) error {
	p.t.Helper()
	check, commit := stageRun(p, run, redo, records)
	if redo == nil {
		return commit()
	}
	predicted := check()
	if err := commit(); (err == nil) != (predicted == nil) {
		p.t.Fatalf("CheckRedo returns %v, but CommitWith %v", predicted, err)
	}
	return predicted
}

func (p *pipeline) night(records ...event) {
	p.t.Helper()
	must(p.t, commitRun(p, runTag(len(p.runs)), nil, records...))
	p.runs = append(p.runs, records)
}

func (p *pipeline) redoOf(run int) *connector.Redo {
	redo := &connector.Redo{Run: runTag(run), Records: int64(len(p.runs[run])), ErasesOthers: p.adopt}
	for later := run + 1; later < len(p.runs); later++ {
		redo.Later = append(redo.Later, runTag(later))
	}
	return redo
}

func (p *pipeline) redo(run int, records ...event) error {
	p.t.Helper()
	err := commitRun(p, runTag(run), p.redoOf(run), records...)
	if err == nil {
		p.runs[run] = records
	}
	return err
}

func (p *pipeline) rebuild(records ...event) error {
	p.t.Helper()
	written := int64(len(slices.Concat(p.runs...)))
	redo := &connector.Redo{All: true, Run: runTag(0), Records: written, ErasesOthers: p.adopt}
	err := commitRun(p, runTag(0), redo, records...)
	if err == nil {
		p.runs = [][]event{records}
	}
	return err
}

func (p *pipeline) has(rows string) {
	p.t.Helper()
	p.expect("SELECT id, name, run FROM events ORDER BY id", rows)
}

func TestRunColumn(t *testing.T) {
	t.Parallel()
	p := newPipeline(t, RunColumn("RUN"))
	p.exec("ALTER TABLE events ALTER run SET DEFAULT 'default', ADD short varchar(9)")
	must(t, store(t, []event{{1, 0, "a"}}, p.url, "events", Upsert("id"), RunColumn("run")))
	p.nothingLeft()
	must(t, commitRun(p, `it's\/$1%s +`, nil, event{2, 0, "b"}))
	p.has(`1|a| 2|b|it's\/$1%s + `)

	url := p.user("GRANT INSERT (id, at, name) ON events TO USER")
	for column, want := range map[string]string{
		"":      "takes one column",
		"night": "needs a text column",
		"name":  "remove its field",
		"short": "needs the type text",
		"run":   `INSERT on column "run"`,
	} {
		s := newSink[event](url, "events", RunColumn(column))
		if s.Err != nil {
			refused(t, connector.Permanent(s.Err), want)
		} else {
			refused(t, s.Begin(t.Context(), "id"), want)
		}
	}
}

func TestRedoAppend(t *testing.T) {
	t.Parallel()
	p := newPipeline(t, RunColumn("run"))
	p.night(event{1, 0, "a"}, event{2, 0, "a"})
	p.night(event{3, 0, "b"})
	must(t, p.redo(0, event{2, 0, "c"}, event{4, 0, "c"}))
	p.exec("INSERT INTO events VALUES (5, 0, 'copy', 'job/1')")
	refused(t, p.redo(1), "another writer's would be lost")

	// A deletion that the check can't see yet still stops the commit.
	check, commit := stageRun(p, runTag(0), p.redoOf(0), p.runs[0])
	eraser := p.another()
	eraser.exec("BEGIN", "DELETE FROM events WHERE id = 4")
	must(t, check())
	wait := start(commit)
	p.await(countWaiting, "1")
	eraser.exec("COMMIT")
	refused(t, wait(), "1 of the run's 2 rows")
	p.has("2|c|job/0 3|b|job/1 5|copy|job/1")
}

func TestRedoReplace(t *testing.T) {
	t.Parallel()
	p := newPipeline(t, Replace())
	p.night(event{1, 0, "a"})
	must(t, p.redo(0, event{2, 0, "b"}, event{3, 0, "b"}))
	p.exec("DELETE FROM events WHERE id = 3")
	refused(t, p.redo(0, p.runs[0]...), "deleted rows would return")
	p.has("2|b|")
}

func TestRedoWithoutRunColumn(t *testing.T) {
	t.Parallel()
	for _, options := range [][]WriteOption{nil, {Upsert("id")}} {
		p := newPipeline(t, options...)
		p.night()
		must(t, p.redo(0, event{1, 0, "caught up"}))
		refused(t, p.redo(0), "postgres.RunColumn")
		must(t, p.rebuild(event{2, 0, "rebuilt"}))
		p.options = append(p.options, RunColumn("run"))
		refused(t, p.redo(0), "without")
		p.has("2|rebuilt|")
	}
}

func TestRedoKeepNewer(t *testing.T) {
	t.Parallel()
	p := newPipeline(t, Upsert("id"), KeepNewer("at"), RunColumn("run"))
	p.exec("INSERT INTO events VALUES (1, 5, 'old'), (2, 5, 'old')")
	p.night(event{1, 4, "a"}, event{2, 6, "a"}, event{3, 5, "a"}, event{3, 1, "a"}, event{4, 5, "a"})
	p.night(event{3, 4, "b"}, event{5, 5, "b"})
	p.has("1|old| + 2|a|job/0 + 3|a|job/0 + 4|a|job/0 5|b|job/1")
	refused(t, p.redo(0, event{3, 5, "c"}), "can't bring back")
	refused(t, p.redo(0, event{2, 6, "c"}, event{3, 3, "c"}), "can't bring back")
	must(t, p.redo(0, event{1, 5, "c"}, event{2, 6, "c"}, event{3, 5, "c"}, event{4, 1, "c"}, event{5, 5, "c"}))
	p.has("1|old| + 2|c|job/0 + 3|c|job/0 + 4|c|job/0 5|c|job/0 +")
	p.exec("DELETE FROM events WHERE id = 1")
	refused(t, p.redo(0, p.runs[0]...), "may return")
}

func TestRedoUpsertAfterOtherWriters(t *testing.T) {
	t.Parallel()
	p := newPipeline(t, Upsert("id"), RunColumn("run"))
	p.night(event{1, 0, "a"}, event{2, 0, "a"})
	p.night(event{1, 0, "b"})
	p.night(event{3, 0, "c"})
	p.exec("DELETE FROM events WHERE id = 1")
	dump := filepath.Join(t.TempDir(), "dump")
	p.run("pg_dump", "-Fc", "-f", dump, p.url)
	p.run("pg_restore", "--clean", "-d", p.url, dump)

	refused(t, p.redo(0, p.runs[0]...), "may return")
	refused(t, p.redo(1, p.runs[1]...), "may return")
	must(t, p.redo(0, event{2, 0, "d"}))
	must(t, p.redo(2, event{4, 0, "e"}))
	must(t, store(t, []event{{4, 0, "unnamed"}}, p.url, "events", p.options...))
	refused(t, p.redo(2, p.runs[2]...), "overwritten outside of a run")
	p.has("2|d|job/0 4|unnamed|")

	stopped(t, p.rebuild(), "erase 1 row ")
	p.adopt = true
	refused(t, p.rebuild(event{1, 0, "f"}, event{1, 0, "g"}), "such as (1)")
	must(t, p.rebuild(event{1, 0, "f"}))
	must(t, p.redo(0, event{5, 0, "g"}))
	p.options = []WriteOption{Upsert("id")}
	p.night(event{5, 0, "h"})
	p.options = append(p.options, RunColumn("run"))
	refused(t, p.redo(0), "the later run job/1")
}

func TestRedoOfRunThatStatisticsLack(t *testing.T) {
	t.Parallel()
	p := newPipeline(t, Upsert("id"), RunColumn("run"))
	p.exec("INSERT INTO events SELECT -i, 0, '', 'old' FROM generate_series(1, 1000) i", "ANALYZE events")
	records := make([]event, 1000)
	for i := range records {
		records[i].ID = i
	}
	p.night(records...)
	p.exec(`CREATE FUNCTION limit_scans() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
		ASSERT max(seq_scan) < 20 FROM pg_stat_xact_user_tables WHERE relname LIKE 'fletch_staging%';
		RETURN NULL; END$$`,
		"CREATE TRIGGER limit_scans AFTER DELETE ON events EXECUTE FUNCTION limit_scans()")
	must(t, p.redo(0, records[1:]...))
}

func TestRedoOfKeysAlone(t *testing.T) {
	t.Parallel()
	type key struct{ ID *string }
	a, b, c := key{new("1 day")}, key{new("2 days")}, key{new("3 days")}
	p := newPipeline(t, Upsert("id"), RunColumn("run"))
	p.exec("DROP TABLE events", "CREATE TABLE events (id interval UNIQUE, name text, run text NOT NULL)")
	must(t, commitRun(p, "first", nil, a, a, b, key{}, key{}))
	must(t, commitRun(p, "second", nil, key{new("24 hours")}))
	redo := &connector.Redo{Run: "first", Records: 5, Later: []string{"second"}}
	refused(t, commitRun(p, "first", redo, b), "can't bring back")
	must(t, commitRun(p, "first", redo, a, c, c, c, key{}))
	p.has("1 day||first + 3 days||first ||first")
	p.exec("CREATE UNIQUE INDEX ON events (id) NULLS NOT DISTINCT")
	refused(t, commitRun(p, "first", redo, a), "NULLS NOT DISTINCT")
}

func TestRepairNeedsAllRows(t *testing.T) {
	t.Parallel()
	p := newPipeline(t, RunColumn("run"))
	p.writer = p.user("GRANT INSERT ON events TO USER", "GRANT CREATE ON SCHEMA public TO USER")
	p.night(event{1, 0, "a"})
	refused(t, p.redo(0), "needs SELECT")
	p.exec("GRANT SELECT ON events TO PUBLIC")
	refused(t, p.redo(0), "needs DELETE")
	refused(t, p.rebuild(), "needs DELETE")
	p.exec("GRANT DELETE ON events TO PUBLIC", "ALTER TABLE events ENABLE ROW LEVEL SECURITY",
		"CREATE POLICY reads ON events FOR SELECT USING (true)")
	refused(t, p.redo(0), "row-level security")
	refused(t, p.rebuild(), "row-level security")
	p.exec("ALTER TABLE events DISABLE ROW LEVEL SECURITY", "CREATE RULE keep AS ON DELETE TO events DO INSTEAD NOTHING")
	_, commit := stageRun(p, runTag(0), p.redoOf(0), []event{{2, 0, "b"}})
	refused(t, commit(), "a trigger or a rule")
	p.has("1|a|job/0")
}
