//go:build integration

package postgres

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"fletch/connector"
	"fletch/connector/connectortest"
	"fletch/engine"
	"fletch/fault"
	"fletch/local"
	"fletch/test/servers"
)

const keyedItems = "CREATE TABLE items (id bigint PRIMARY KEY, name text)"

// staged is a sink that has begun and written.
type staged struct {
	connector.Sink[item, receipt]
	t        *testing.T
	id       string
	receipts []receipt
}

func stage(t *testing.T, url string, records []item, options ...WriteOption) *staged {
	t.Helper()
	return stageIn(t, url, "items", records, options...)
}

func stageIn(t *testing.T, url, table string, records []item, options ...WriteOption) *staged {
	t.Helper()
	// The ids differ only after the 63 bytes of a name.
	s := &staged{Sink: newSink[item](url, table, options...), t: t, id: fmt.Sprint(strings.Repeat("long", 20), names.Add(1))}
	must(t, s.Begin(t.Context(), s.id))
	r, err := s.Write(t.Context(), s.id, "attempt", slices.Values(records))
	must(t, err)
	s.receipts = append(s.receipts, r)
	return s
}

func (s *staged) commit() error  { return s.Commit(s.t.Context(), s.id, s.receipts) }
func (s *staged) cleanup() error { return s.Cleanup(s.t.Context(), s.id) }

// holdInserts makes all inserts into items wait until the returned function is called.
func (d *database) holdInserts() (release func()) {
	d.exec("CREATE FUNCTION hold() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_advisory_xact_lock_shared(1); RETURN NULL; END'",
		"CREATE TRIGGER hold AFTER INSERT ON items EXECUTE FUNCTION hold()", "SELECT pg_advisory_lock(1)")
	return func() { d.exec("SELECT pg_advisory_unlock(1)") }
}

func TestSinkConforms(t *testing.T) {
	t.Parallel()
	for name, options := range map[string][]WriteOption{"append": {RunColumn("run")}, "replace": {Replace()}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newDatabase(t)
			connectortest.TestSink(t, func(t *testing.T) connectortest.Sink[item, receipt] {
				d.in(t).exec("DROP SCHEMA public CASCADE", "CREATE SCHEMA public",
					"CREATE TABLE items (id bigint, name text, run text)")
				return connectortest.Sink[item, receipt]{
					New:     func(*engine.Job) connector.Sink[item, receipt] { return newSink[item](d.url, "items", options...) },
					Records: items(1, 12),
					Visible: func() ([]item, error) {
						rows, _ := d.conn.Query(t.Context(), "SELECT id, name FROM items")
						return pgx.CollectRows(rows, pgx.RowToStructByPos[item])
					},
					Staged: func() ([]string, error) {
						return list[string](t.Context(), session{d.conn}, stagingTables+" AND relname NOT LIKE 'fletch_state%'")
					},
				}
			})
		})
	}
}

func TestModes(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE TABLE items (id bigint PRIMARY KEY, name text, note text DEFAULT 'new')", "INSERT INTO items VALUES (1, 'a', 'old')")
	const all = "TABLE items ORDER BY id"
	must(t, store(t, []item{{2, "b"}}, d.url, "items"))
	d.expect(all, "1|a|old 2|b|new")
	must(t, store(t, []item{{1, "c"}, {3, "d"}}, d.url, "items", Upsert("ID")))
	d.expect(all, "1|c|old 2|b|new 3|d|new")
	must(t, store(t, []struct{ ID int }{{3}, {4}, {4}}, d.url, "items", Upsert("id")))
	d.expect(all, "1|c|old 2|b|new 3|d|new 4||new")

	refused(t, stage(t, d.url, []item{{5, "e"}, {5, "f"}}, Upsert("id")).commit(), `several records have the same key ["id"]`)
	refused(t, stage(t, d.url, []item{{5, "e"}, {1, "f"}}).commit(), "Key (id)=(1) already exists")
	refused(t, stage(t, d.url, []item{{5, "e"}, {5, "f"}}, Replace()).commit(), "Key (id)=(5) already exists")
	d.expect(all, "1|c|old 2|b|new 3|d|new 4||new")

	reader := d.another()
	reader.exec("BEGIN ISOLATION LEVEL REPEATABLE READ", "SELECT 1")
	must(t, store(t, []item{{1, "g"}}, d.url, "items", Replace()))
	d.expect(all, "1|g|new")
	reader.expect("SELECT count(*) FROM items", "4")
	must(t, store(t, []item{}, d.url, "items", Replace()))
	d.expect(all, "")
}

// Many records fill several rows of a packed staging table. An array among the columns, or their number, rules packing out.
func TestStagingLayouts(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems, "CREATE TABLE tagged (id bigint, name text, tags int[])")
	must(t, stage(t, d.url, items(1, 30_000)).commit())
	d.expect("SELECT count(*), sum(id) FROM items WHERE name = 'item ' || id", "30000|450015000")

	type tagged struct {
		item
		Tags []int64
	}
	must(t, store(t, each(items(1, 30_000), func(it item) tagged { return tagged{it, []int64{0, it.ID}} }), d.url, "tagged"))
	d.expect("SELECT count(*), sum(id) FROM tagged WHERE name = 'item ' || id AND tags[2] = id", "30000|450015000")

	for _, width := range []int{maxPackedColumns, 1000} {
		fields := make([]reflect.StructField, width)
		for i := range fields {
			fields[i] = reflect.StructField{Name: fmt.Sprint("C", i), Type: reflect.TypeFor[int32]()}
		}
		record, table := reflect.StructOf(fields), fmt.Sprint("wide", width)
		d.exec("CREATE TABLE " + table + " (" + commas(fields, func(f reflect.StructField) string { return f.Name + " int" }) + ")")
		s := &sink{url: d.url, table: table, fields: appendFields(nil, record, nil)}
		must(t, s.begin(t.Context(), table))
		r, err := s.write(t.Context(), table, reflect.New(record).Interface(), func(next func() bool) { next() })
		must(t, err)
		must(t, s.commit(t.Context(), table, []receipt{r}, connector.Change{}))
		d.expect("SELECT count(*) FROM "+table, "1")
	}
}

func TestReplaceOwnSource(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE TABLE items "+spacious, insertItems("items", 1, 600))
	job := engine.NewJob("filter")
	Write(engine.Filter(Read[item](job, d.url, Table("items")), func(it item) bool { return it.ID > 100 }), d.url, "items", Replace())
	_, err := local.Run(t.Context(), job, local.Config{})
	must(t, err)
	d.expect("SELECT count(*), min(id), max(id) FROM items", "500|101|600")
	d.nothingLeft()
}

func TestConcurrentCommits(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		second func(d *database, first *staged) *staged
		want   string
	}{
		"the same job": {func(_ *database, first *staged) *staged { return first }, "1 2"},
		"two replace":  {func(d *database, _ *staged) *staged { return stage(d.t, d.url+patient, items(3, 4), Replace()) }, "3 4"},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDatabase(t, "CREATE TABLE items (id bigint, name text)")
			url := d.url + "&default_transaction_isolation=serializable" + patient
			first := stage(t, url, items(1, 2))
			second, release := c.second(d, first), d.holdInserts()
			waitFirst := start(first.commit)
			d.await(countWaiting, "1")
			waitSecond := start(second.commit)
			d.await(countWaiting, "2")
			d.expect("SELECT id FROM items", "")
			release()
			must(t, errors.Join(waitFirst(), waitSecond()))
			d.expect("SELECT id FROM items ORDER BY id", c.want)
		})
	}
}

func TestCommitVerifiesStagedRows(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems, insertItems("items", 9, 9))
	s := stage(t, d.url, items(1, 3), Replace())
	lost, err := s.Write(t.Context(), s.id, "lost", slices.Values(items(4, 5)))
	must(t, err)
	s.receipts = append(s.receipts, lost)
	d.exec(fmt.Sprintf("DELETE FROM %s WHERE %s = %d", stagingName(s.id), tagColumn, lost.Tag))
	refused(t, s.commit(), "has 3 of the job's 5 rows")
	refused(t, s.commit(), "has 3 of the job's 5 rows")
	must(t, s.cleanup())
	refused(t, s.commit(), "has been dropped")
	d.expect("SELECT id FROM items", "9")
}

// A writer and a commit of a worker that is cut off hold locks on the staging table.
func TestCleanupEndsStaleSessions(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems)
	s, release := stage(t, d.url+patient, items(1, 3)), d.holdInserts()
	cleaned := make(chan struct{})
	waitWrite := start(func() error {
		_, err := s.Write(t.Context(), s.id, "stale", func(func(item) bool) { <-cleaned })
		return err
	})
	d.await("SELECT count(*) FROM pg_stat_progress_copy WHERE datname = current_database()", "1")
	waitCommit := start(s.commit)
	d.await(countWaiting, "1")
	must(t, s.cleanup())
	close(cleaned)
	if release(); waitWrite() == nil || waitCommit() == nil {
		t.Error("a stale session has succeeded")
	}
	d.expect("TABLE items", "")
	d.nothingLeft()
}

func TestFailedJobsLeaveNothing(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems)
	if err := store(t, []item{{1, "a"}, {1, "b"}}, d.url, "items"); err == nil || !strings.Contains(err.Error(), "Key (id)=(1)") {
		t.Errorf("got %v, want the duplicate key", err)
	}
	d.nothingLeft()

	ctx, cancel := context.WithCancel(t.Context())
	job := engine.NewJob("cancelled")
	Write(Read[item](job, d.url, Query("SELECT generate_series(1, 1e15::bigint) AS id, '' AS name")), d.url, "items")
	wait := start(func() error {
		_, err := local.Run(ctx, job, local.Config{})
		return err
	})
	d.await("SELECT count(*) FROM pg_stat_progress_copy WHERE datname = current_database() AND tuples_processed > 0", "1")
	if cancel(); wait() == nil {
		t.Error("a cancelled job has succeeded")
	}
	d.nothingLeft()
	d.expect("TABLE items", "")
}

func TestColumnsWithoutFields(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE DOMAIN answer AS int NOT NULL DEFAULT 42",
		`CREATE TABLE items (id bigint GENERATED ALWAYS AS IDENTITY, name text, n serial, twice bigint NOT NULL GENERATED ALWAYS AS (2 * id) STORED, a answer)`,
		"CREATE TABLE filled (id bigint, name text NOT NULL) PARTITION BY HASH (id)", "CREATE TABLE only_part PARTITION OF filled FOR VALUES WITH (MODULUS 1, REMAINDER 0)",
		"CREATE FUNCTION fill() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.name = 'filled'; RETURN CASE WHEN NEW.id > 1 THEN NEW END; END$$",
		"CREATE TRIGGER fill BEFORE INSERT ON filled FOR EACH ROW EXECUTE FUNCTION fill()")
	must(t, store(t, []struct{ Name string }{{"a"}}, d.url, "items"))
	must(t, store(t, []item{{7, "b"}}, d.url, "items"))
	d.expect("TABLE items ORDER BY id", "1|a|1|2|42 7|b|2|14|42")
	must(t, store(t, []struct{ ID int }{{1}, {2}}, d.url, "filled"))
	d.expect("TABLE filled", "2|filled")
}

func TestBeginRefuses(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems, "CREATE VIEW seen AS TABLE items", "CREATE TABLE numbers (id bigint, name int)",
		"CREATE TABLE wider (id bigint, name text, size int NOT NULL)", "CREATE TABLE computed (id bigint, name text GENERATED ALWAYS AS ('a') STORED)")
	const create = "GRANT CREATE ON SCHEMA public TO USER"
	for _, c := range []struct {
		url, table string
		options    []WriteOption
		want       string
	}{
		{d.url, "missing", nil, "there is no table missing"},
		{d.url, "seen", nil, "views and foreign tables can't be written"},
		{d.url, "numbers", nil, `column "name" has the type integer, which does not match string`},
		{d.url, "wider", nil, `column "size" is NOT NULL`},
		{d.url, "computed", nil, `"name" is a generated column`},
		{d.url, "items", []WriteOption{Upsert("name")}, `the key ["name"] of Upsert needs a primary key or a unique index`},
		{d.url, "items", []WriteOption{Upsert("size")}, `there is no column "size"`},
		{d.user(create, "GRANT INSERT (id) ON items TO USER"), "items", nil, `needs INSERT on column "name"`},
		{d.user(create, "GRANT INSERT, SELECT ON items TO USER"), "items", []WriteOption{Upsert("id")}, `needs UPDATE on column "name"`},
		{d.user(create, "GRANT INSERT, UPDATE ON items TO USER"), "items", []WriteOption{Upsert("id")}, `needs SELECT on column "id"`},
		{d.user(create, "GRANT INSERT ON items TO USER"), "items", []WriteOption{Replace()}, "delete the rows that Replace replaces"},
		{d.user("GRANT INSERT ON items TO USER", "REVOKE CREATE ON SCHEMA public FROM public"), "items", nil, `needs CREATE on the schema "public"`},
	} {
		refused(t, newSink[item](c.url, c.table, c.options...).Begin(t.Context(), "id"), c.want)
	}
	d.nothingLeft()
}

func TestStagesInOwnSchema(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems, "REVOKE CREATE ON SCHEMA public FROM public")
	s := stage(t, d.user("GRANT INSERT ON items TO USER", "CREATE SCHEMA scratch AUTHORIZATION USER")+"&search_path=public,scratch", items(1, 2))
	d.expect(stagingTables, "scratch."+stagingName(s.id))
	must(t, s.commit())
	d.expect("SELECT id FROM items", "1 2")
	d.exec("DROP TABLE items")
	must(t, errors.Join(s.commit(), s.cleanup()))
	d.nothingLeft()
}

func TestHostileIdentifiers(t *testing.T) {
	t.Parallel()
	type record struct {
		Key    int    `fletch:"a\"; DROP TABLE x; --"`
		Lower  string `fletch:"select"`
		Upper  string `fletch:"SELECT"`
		Marked string `fletch:"%s $1 \\ 'ü'.b"`
	}
	const table, key = `"My.""Schema'"."%d $1'; --\"`, `a"; DROP TABLE x; --`
	d := newDatabase(t, `CREATE SCHEMA "My.""Schema'"`,
		`CREATE TABLE `+table+` ("a""; DROP TABLE x; --" int PRIMARY KEY, "SELECT" text, "select" text, "%s $1 \ 'ü'.b" inet)`)
	want := []record{{1, "lower", "upper", "10.0.0.0/8"}}
	for _, option := range []WriteOption{Connections(1), Replace(), Upsert(key)} {
		must(t, store(t, want, d.url, table, option))
		d.expect("TABLE "+table, "1|upper|lower|10.0.0.0/8")
	}
	for _, by := range []string{"", key, `%s $1 \ 'ü'.b`} {
		if got, err := collect[record](t, d.url, Table(table), SplitBy(by)); err != nil || !slices.Equal(got, want) {
			t.Errorf("split by %q: %v, %v", by, got, err)
		}
	}
}

func TestServerCrashes(t *testing.T) {
	t.Parallel()
	own := servers.Postgres(t)
	url := own.URL("postgres") + "?synchronous_commit=off&passfile=" + own.Passfile
	connect(t, url).exec("CREATE TABLE items (id bigint, name text)")
	s, p := stage(t, url, items(1, 2)), planItems(t, url, Table("items"))
	own.Crash()

	_, planErr := p.Plan(t.Context())
	for _, err := range []error{planErr, s.Begin(t.Context(), s.id), s.commit(), s.cleanup()} {
		if err == nil || fault.ClassOf(err) != fault.Retryable {
			t.Errorf("got %v, want an error that may pass", err)
		}
	}
	waitRead := start(func() error { p.expectLost(); return nil })
	waitWrite := start(func() error {
		r, err := s.Write(t.Context(), s.id, "patient", slices.Values(items(3, 4)))
		s.receipts = append(s.receipts, r)
		return err
	})
	must(t, errors.Join(own.Start(t.Context()), waitRead(), waitWrite()))
	must(t, s.commit())

	own.Crash()
	must(t, own.Start(t.Context()))
	d := connect(t, url)
	d.expect("SELECT id FROM items ORDER BY id", "1 2 3 4")
	must(t, errors.Join(s.commit(), s.cleanup()))
	d.expect("SELECT id FROM items ORDER BY id", "1 2 3 4")
	d.nothingLeft()
}
