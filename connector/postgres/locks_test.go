//go:build integration

package postgres

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/local"
)

// patient is the parameter of a URL whose steps wait for locks until the test releases them.
const patient = "&lock_timeout=5min"

// blocking runs statements in a transaction of another session, and returns how errors name that session.
func (d *database) blocking(statements ...string) (other *database, name string) {
	other = connect(d.t, d.url+"&application_name=shop")
	other.exec("BEGIN")
	other.exec(statements...)
	return other, "session " + other.text("SELECT pg_backend_pid()") + " (user postgres, application shop"
}

// blocked calls a step until its error names a session, which a busy machine may not find out at the first try.
func blocked(t *testing.T, name string, step func() error) {
	t.Helper()
	var err error
	for range 10 {
		if err = step(); !exec.IsRolledBack(err) {
			t.Fatalf("got %v, want a rollback", err)
		} else if strings.Contains(err.Error(), name) {
			return
		}
	}
	t.Fatalf("got %v, want %s", err, name)
}

func TestBlockedCommit(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		schema, lock string
		option       WriteOption
	}{
		"row":   {"", "UPDATE items SET name = 'old' WHERE id = 3", Upsert("id")},
		"table": {"", "INSERT INTO items VALUES (3) ON CONFLICT DO NOTHING", Replace()},
		"deferred key": {"CREATE TABLE names (name text PRIMARY KEY); INSERT INTO names SELECT 'item ' || generate_series(1, 3); " +
			"ALTER TABLE items ADD FOREIGN KEY (name) REFERENCES names INITIALLY DEFERRED", "SELECT FROM names WHERE name = 'item 2' FOR UPDATE", Upsert("id")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newDatabase(t, keyedItems, insertItems("items", 3, 3), "CREATE SEQUENCE written", "ALTER TABLE items ADD n bigint DEFAULT nextval('written')", c.schema)
			s := stage(t, d.url, items(1, 3), c.option)
			other, blocker := d.blocking(c.lock)
			blocked(t, blocker, s.commit)
			d.expect("SELECT id FROM items", "3")

			written := d.text("SELECT last_value FROM written")
			blocked(t, blocker, s.commit)
			d.expect("SELECT last_value FROM written", written) // the second try has not written the rows again

			other.exec("COMMIT")
			must(t, s.commit())
			d.expect("SELECT id, name FROM items ORDER BY id", "1|item 1 2|item 2 3|item 3")
		})
	}
}

func TestBlockedSteps(t *testing.T) {
	t.Parallel()
	for name, step := range map[string]func(d *database, s *staged) error{
		"begin":    func(d *database, s *staged) error { return s.Begin(d.t.Context(), "another") },
		"clean up": func(_ *database, s *staged) error { return s.cleanup() },
		"plan": func(d *database, _ *staged) error {
			_, err := newSource[item](d.url, Table("items")).Plan(d.t.Context())
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newDatabase(t, keyedItems)
			s := stage(t, d.url, items(1, 3))
			other, blocker := d.blocking("LOCK items", "LOCK "+d.text(stagingTables)+" IN ACCESS SHARE MODE")
			blocked(t, blocker, func() error { return step(d, s) })
			other.exec("COMMIT")
			must(t, step(d, s))
		})
	}
}

// logged calls a function for each line of a log.
type logged func(line string)

func (f logged) Write(line []byte) (int, error) {
	f(string(line))
	return len(line), nil
}

func TestCancelBlockedCommit(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems, insertItems("items", 3, 3))
	_, blocker := d.blocking("UPDATE items SET name = 'new'")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	log := slog.New(slog.NewTextHandler(logged(func(line string) {
		if strings.Contains(line, blocker) {
			cancel()
		}
	}), nil))
	job := engine.NewJob("blocked")
	Write(engine.FromSlice(job, items(1, 3)), d.url, "items", Upsert("id"))
	if out, err := local.Run(ctx, job, local.Config{Log: log}); fault.ClassOf(err) != fault.Cancelled || out.State != "cancelled" {
		t.Errorf("the job is %s: %v", out.State, err)
	}
	d.expect("SELECT id FROM items", "3")
	d.nothingLeft()
}

// Every task reads before it writes, and has more rows than fit between its reader and its writer.
func TestConnectionLimit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		limit string
		sinks int
	}{{"ALTER ROLE USER CONNECTION LIMIT 3", 1}, {"ALTER ROLE USER CONNECTION LIMIT 5", 1}, {"ALTER DATABASE %s CONNECTION LIMIT 6", 2}} {
		t.Run(c.limit, func(t *testing.T) {
			t.Parallel()
			d := newDatabase(t, "CREATE TABLE items AS SELECT i::bigint AS id, repeat('x', 1000) AS name FROM generate_series(1, 12000) i", "CREATE TABLE copies (LIKE items)")
			url := d.user("GRANT ALL ON items, copies TO USER", "GRANT CREATE ON SCHEMA public TO USER", strings.Replace(c.limit, "%s", d.text("SELECT current_database()"), 1))
			job := engine.NewJob("copy")
			in := Read[item](job, url, Table("items"), Connections(64))
			for range c.sinks {
				Write(in, url, "copies", Connections(64))
			}
			log := slog.New(slog.NewTextHandler(logged(func(line string) {
				if strings.Contains(line, "an attempt failed") {
					t.Error(line)
				}
			}), nil))
			_, err := local.Run(t.Context(), job, local.Config{Parallelism: 8, Log: log})
			must(t, err)
			d.expect("SELECT count(*), count(DISTINCT id) FROM copies", fmt.Sprint(c.sinks*12000, "|12000"))
		})
	}
}

func TestSnapshotEndsWithItsStages(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems, insertItems("items", 1, 3))
	reached, ended := make(chan struct{}, 3), make(chan struct{})
	later := engine.Map(engine.Repartition(Read[item](engine.NewJob("read"), d.url, Table("items")), 1), func(i item) item {
		reached <- struct{}{}
		<-ended
		return i
	})
	wait := start(func() error {
		_, err := local.Collect(t.Context(), later)
		return err
	})
	<-reached
	func() {
		defer close(ended)
		d.await("SELECT count(*)"+ownSessions, "0")
	}()
	must(t, wait())
}
