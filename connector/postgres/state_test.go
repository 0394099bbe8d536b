//go:build integration

package postgres

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"fletch/connector"
)

const stateTables = "SELECT oid::regclass::text FROM pg_class WHERE relname LIKE 'fletch_state%' AND relkind = 'r'"

func change(key, old, next string) connector.Change {
	return connector.Change{Key: key, Old: []byte(old), New: []byte(next)}
}

func (s *staged) commitWith(old, next string) error {
	return s.CommitWith(s.t.Context(), s.id, s.receipts, change("position", old, next))
}

func savePosition(t *testing.T, url, table, old, next string, options ...WriteOption) error {
	return newSink[item](url, table, options...).Save(t.Context(), change("position", old, next))
}

func loadPosition(t *testing.T, url, table string) (string, error) {
	value, err := newSink[item](url, table).Load(t.Context(), "position")
	return string(value), err
}

func expectPosition(t *testing.T, url, table, want string) {
	t.Helper()
	if got, err := loadPosition(t, url, table); err != nil || got != want {
		t.Fatalf("the position of %s is %.50q, want %.50q: %v", table, got, want, err)
	}
}

func expectError(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("got %v, want %v", err, want)
	}
}

func TestStateChangesWithRows(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems, "CREATE TABLE others (LIKE items)")
	expectPosition(t, d.url, "items", "")
	expectError(t, savePosition(t, d.url, "items", "a", "b"), connector.ErrConflict)
	must(t, savePosition(t, d.url, "items", "", ""))
	d.nothingLeft()

	large := string(bytes.Repeat([]byte{0, 255, '\''}, 1<<20))
	first, second := stage(t, d.url, items(1, 2)), stage(t, d.url, items(2, 3))
	must(t, first.commitWith("", large))
	expectError(t, first.commitWith("", large), connector.ErrConflict)
	expectError(t, second.commitWith("", "b"), connector.ErrConflict)
	refused(t, second.commitWith(large, "b"), "Key (id)=(2) already exists")
	must(t, errors.Join(first.cleanup(), second.cleanup()))
	expectError(t, second.commitWith(large, "b"), connector.ErrNotStaged)
	d.expect("SELECT id FROM items", "1 2")
	expectPosition(t, d.url, "items", large)
	expectPosition(t, d.url, "others", "")

	must(t, first.Save(t.Context(), change("run", "", "a")))
	must(t, first.Save(t.Context(), change("run", "a", "")))
	must(t, savePosition(t, d.url, "items", large, ""))
	d.nothingLeft()
}

// The state table is created and dropped all the time, also while the others look for theirs.
func TestStateTableComesAndGoes(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems, "CREATE TABLE others (LIKE items)")
	var jobs errgroup.Group
	for i, table := range []string{"items", "items", "items", "others"} {
		s, key := newSink[item](d.url+patient, table), fmt.Sprint("run", i)
		jobs.Go(func() (err error) {
			for n := 0; n < 10 && err == nil; n++ {
				_, err = s.Load(t.Context(), key)
				err = errors.Join(err, s.Save(t.Context(), change(key, "", "a")), s.Save(t.Context(), change(key, "a", "")))
			}
			return err
		})
	}
	must(t, jobs.Wait())
	d.nothingLeft()
}

func TestLongCommitBlocksOnlyItsKey(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems)
	first, second := stage(t, d.url+patient, items(1, 2)), stage(t, d.url+patient, items(1, 3))
	release := d.holdInserts()
	waitFirst := start(func() error { return first.commitWith("", "first") })
	d.await(countWaiting, "1")
	waitSecond := start(func() error { return second.commitWith("", "second") })
	d.await(countWaiting, "2")
	must(t, newSink[item](d.url, "items").Save(t.Context(), change("run", "", "a")))
	expectPosition(t, d.url, "items", "")
	release()
	must(t, waitFirst())
	expectError(t, waitSecond(), connector.ErrConflict)
	expectPosition(t, d.url, "items", "first")
	d.expect("SELECT id FROM items", "1 2")
}

func TestStateFollowsItsTable(t *testing.T) {
	t.Parallel()
	const rebuild = "CREATE TABLE next AS TABLE items; ALTER TABLE items RENAME TO old; ALTER TABLE next RENAME TO items"
	for name, c := range map[string]struct{ statements, table, want string }{
		"truncated":         {"TRUNCATE items", "items", "a"},
		"renamed":           {`ALTER TABLE items RENAME TO "it's\"; ALTER TABLE "it's\" SET SCHEMA scratch`, `scratch."it's\"`, "a"},
		"created again":     {"DROP TABLE items; " + keyedItems, "items", ""},
		"renamed, and new":  {"ALTER TABLE items RENAME TO old; " + keyedItems, "items", ""},
		"rebuilt":           {rebuild, "items", "a"},
		"rebuilt, old gone": {rebuild + "; DROP TABLE old", "items", "a"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newDatabase(t, keyedItems, "CREATE SCHEMA scratch", insertItems("items", 1, 1))
			must(t, savePosition(t, d.url, "items", "", "a", StagingSchema("scratch")))
			page := change("ledger."+strings.Repeat("0f", 32), "", "a")
			must(t, newSink[item](d.url, "items").Save(t.Context(), page))
			d.exec(c.statements)
			expectPosition(t, d.url, c.table, c.want)

			// The rows of this commit do not bring back an obsolete state.
			s := stageIn(t, d.url, c.table, items(2, 2))
			must(t, s.CommitWith(t.Context(), s.id, s.receipts, change("run", "", "a")))
			must(t, s.Save(t.Context(), change("run", "a", "")))
			expectPosition(t, d.url, c.table, c.want)
			d.exec("TRUNCATE " + c.table)
			expectPosition(t, d.url, c.table, c.want)
			if got, err := s.Load(t.Context(), page.Key); err != nil || string(got) != c.want {
				t.Errorf("a value that is never changed is %q, want %q: %v", got, c.want, err)
			}
			if name == "renamed, and new" {
				expectPosition(t, d.url, "old", "a")
			}
		})
	}
}

func TestStateInDoubt(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems, "CREATE TABLE next (LIKE items)", insertItems("next", 1, 1))
	url := d.user("GRANT INSERT ON items, next TO USER", "GRANT CREATE ON SCHEMA public TO USER")
	must(t, errors.Join(savePosition(t, url, "items", "", "a"), savePosition(t, url, "next", "", "b")))
	d.exec("DROP TABLE items", "ALTER TABLE next RENAME TO items")
	_, err := loadPosition(t, url, "items")
	refused(t, err, "the user needs SELECT")
	d.exec("GRANT SELECT ON items TO PUBLIC")
	_, err = loadPosition(t, url, "items")
	refused(t, err, "drop the one that does not describe its rows")
}

func TestStateOfAnotherRole(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems, "CREATE TABLE others (LIKE items)", "GRANT INSERT ON items, others TO PUBLIC")
	first, second := d.user("CREATE SCHEMA AUTHORIZATION USER"), d.user("GRANT CREATE ON SCHEMA public TO USER")
	must(t, savePosition(t, first, "items", "", "a"))
	state := d.text(stateTables)
	must(t, savePosition(t, second, "others", "", "b"))
	denied := func(url, table string) {
		t.Helper()
		_, err := loadPosition(t, url, table)
		refused(t, err, state+", which belongs to another role")
		refused(t, savePosition(t, url, table, "", "b"), "make postgres its owner")
	}
	denied(second, "items")
	denied(d.url, "items") // a superuser would run the other role's triggers
	d.exec("ALTER TABLE items RENAME TO renamed", "ALTER TABLE "+state+" OWNER TO postgres")
	denied(second, "renamed")
	schema, _, _ := strings.Cut(state, ".")
	d.exec("GRANT SELECT, INSERT, UPDATE, DELETE ON "+state+" TO PUBLIC", "GRANT USAGE ON SCHEMA "+schema+" TO PUBLIC")
	must(t, savePosition(t, second, "renamed", "a", "b"))
	must(t, savePosition(t, first, "renamed", "b", ""))
}

func TestStateIsNotPublishedUnasked(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems, "CREATE SCHEMA scratch", "CREATE PUBLICATION p FOR TABLES IN SCHEMA public")
	refused(t, savePosition(t, d.url, "items", "", "a"), "StagingSchema")
	must(t, errors.Join(savePosition(t, d.url, "items", "", "a", StagingSchema("scratch")), savePosition(t, d.url, "items", "a", "")))

	d.exec("CREATE PUBLICATION everything FOR ALL TABLES")
	err := savePosition(t, d.url, "items", "", "a", StagingSchema("scratch"))
	refused(t, err, "subscribers that lack it")
	d.nothingLeft()
	_, statements, _ := strings.Cut(err.Error(), "the job's user: ")
	d.exec(statements)
	for range 2 {
		must(t, errors.Join(savePosition(t, d.url, "items", "", "a"), savePosition(t, d.url, "items", "a", "")))
	}
}

func TestCommitWithAnotherSearchPath(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems)
	s := stage(t, d.url, items(1, 2))
	d.exec("CREATE SCHEMA AUTHORIZATION CURRENT_USER CREATE TABLE items (LIKE public.items)") // it comes first on the default path
	if err := s.commit(); err == nil || !strings.Contains(err.Error(), `staged for a table in schema "public"`) {
		t.Fatal(err)
	}
	d.exec("DROP TABLE items")
	must(t, s.commit())
	d.expect("SELECT id FROM items ORDER BY id", "1 2")
}
