//go:build integration

package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"fletch/connector"
	"fletch/connector/connectortest"
	"fletch/engine"
	"fletch/local"
)

// spacious gives each row a page, so that small tables have several ranges.
const spacious = "(id bigint, name text, filler char(800) DEFAULT '') WITH (fillfactor = 10)"

// planned is a source with its plan.
type planned struct {
	connector.Source[item, split]
	t      *testing.T
	splits []connector.Split[split]
}

func planItems(t *testing.T, url string, from Relation, options ...ReadOption) *planned {
	t.Helper()
	p := &planned{Source: newSource[item](url, from, options...), t: t}
	var err error
	p.splits, err = p.Plan(t.Context())
	must(t, err)
	return p
}

func (p *planned) read(i int) (got []item, err error) {
	err = p.Read(p.t.Context(), p.splits[i].Value, func(it item) error {
		got = append(got, it)
		return nil
	})
	return got, err
}

// expect checks the number of splits, the size of the largest, and their records.
func (p *planned) expect(splits, largest int, want []item) {
	p.t.Helper()
	var all []item
	for i, s := range p.splits {
		got, err := p.read(i)
		must(p.t, err)
		if all = append(all, got...); len(got) > largest {
			p.t.Errorf("the split %s has %d rows, want at most %d", s.Value.Range, len(got), largest)
		}
	}
	if len(p.splits) != splits {
		p.t.Errorf("%d splits, want %d: %v", len(p.splits), splits, p.splits)
	}
	sameItems(p.t, all, want)
}

func (p *planned) expectLost() {
	p.t.Helper()
	if got, err := p.read(0); !errors.Is(err, connector.ErrPlanLost) || len(got) > 0 {
		p.t.Errorf("%d rows and %v, want a lost plan", len(got), err)
	}
}

func TestSourceConforms(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	for name, options := range map[string][]ReadOption{"pages": nil, "column": {SplitBy("name"), Connections(3)}} {
		t.Run(name, func(t *testing.T) {
			connectortest.TestSource(t, func(t *testing.T) connectortest.Source[item, split] {
				table := fmt.Sprint("items", names.Add(1))
				d.in(t).exec("CREATE TABLE "+table+spacious, insertItems(table, 1, 400))
				return connectortest.Source[item, split]{
					New: func(*engine.Job) connector.Source[item, split] {
						return newSource[item](d.url, Table(table), options...)
					},
					Records: items(1, 400),
					Change: func() error {
						_, err := d.conn.Exec(t.Context(), "UPDATE "+table+" SET id = -id, name = 'changed' WHERE id % 2 = 0")
						return err
					},
				}
			})
		})
	}
}

func TestSplits(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE TABLE plain "+spacious, insertItems("plain", 1, 600),
		"CREATE TABLE empty (id bigint, name text)",
		"CREATE TABLE parted (id bigint, name text, filler char(800) DEFAULT '') PARTITION BY RANGE (id)",
		"CREATE TABLE small PARTITION OF parted FOR VALUES FROM (1) TO (100) WITH (fillfactor = 10)",
		"CREATE TABLE large PARTITION OF parted DEFAULT WITH (fillfactor = 10)", insertItems("parted", 1, 600),
		"CREATE TABLE parent "+spacious, "CREATE TABLE child () INHERITS (parent) WITH (fillfactor = 10)",
		insertItems("parent", 1, 200), insertItems("child", 201, 600),
		`CREATE VIEW keyed AS SELECT id, name, id * id * id * id AS sparse, least(id, 300) AS skewed, 7 AS constant, NULL::int AS absent,
			CASE WHEN id > 150 THEN id END AS partly, md5(name) || E'''\\$1' AS hostile, md5(name)::uuid, 1 / id::float8 AS small,
			'2026-01-01'::timestamptz + id * '1.000001 s'::interval AS at FROM plain`)
	for _, c := range []struct {
		from            Relation
		by              string
		splits, largest int
	}{
		{Table("plain"), "", 4, 150}, {Table("parted"), "", 4, 151}, {Table("parent"), "", 4, 151},
		{Table("keyed"), "", 1, 600}, {Query("SELECT * FROM plain -- all"), "", 1, 600},
		{Query("SELECT * FROM keyed WHERE id > $1;\n", 0), "ID", 4, 151},
		{Table("keyed"), "sparse", 4, 151}, {Table("keyed"), "skewed", 3, 301}, {Table("keyed"), "constant", 2, 600},
		{Table("keyed"), "absent", 1, 600}, {Table("keyed"), "partly", 5, 150}, {Table("keyed"), "hostile", 4, 151},
		{Table("keyed"), "md5", 4, 151}, {Table("keyed"), "small", 4, 151}, {Table("keyed"), "at", 4, 151},
	} {
		t.Run(c.from.table+" "+c.by, func(t *testing.T) {
			planItems(t, d.url, c.from, SplitBy(c.by), Connections(4)).expect(c.splits, c.largest, items(1, 600))
		})
	}
	planItems(t, d.url, Table("empty")).expect(1, 0, nil)
	planItems(t, d.url, Table("empty"), SplitBy("id")).expect(1, 0, nil)
	planItems(t, d.url, Table("plain"), SplitBy("id"), Connections(1)).expect(1, 600, items(1, 600))
	planItems(t, d.url, Table("plain"), Where("id <= $1 OR name = $2", 9, "item 10")).expect(4, 10, items(1, 10))
	planItems(t, d.user("GRANT SELECT (id, name) ON plain TO USER"), Table("plain")).expect(1, 600, items(1, 600))
	planItems(t, d.user("GRANT SELECT ON parted TO USER"), Table("parted")).expect(4, 151, items(1, 600))
}

func TestWritesDuringRead(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE TABLE parted (id bigint, name text, filler char(800) DEFAULT '') PARTITION BY RANGE (id)",
		"CREATE TABLE first PARTITION OF parted FOR VALUES FROM (1) TO (1000) WITH (fillfactor = 10)", insertItems("parted", 1, 600),
		"CREATE TABLE second (LIKE parted)", insertItems("second", 1000, 1010))
	writer := d.another()
	writer.exec("BEGIN", "DELETE FROM parted WHERE id < 50")
	byPages, byColumn := planItems(t, d.url, Table("parted")), planItems(t, d.url, Table("parted"), SplitBy("id"), Connections(4))
	writer.exec("COMMIT", "UPDATE parted SET id = 700 - id", insertItems("parted", 700, 900), "VACUUM parted",
		"ALTER TABLE parted ATTACH PARTITION second DEFAULT")
	byPages.expect(4, 150, items(1, 600))
	byColumn.expect(4, 151, items(1, 600))
}

// A snapshot from before the TRUNCATE would see no rows at all.
func TestPlanWaitsForTruncate(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE TABLE items (id bigint, name text)", insertItems("items", 1, 5))
	writer := d.another()
	writer.exec("BEGIN", "TRUNCATE items", insertItems("items", 6, 9))
	var got []item
	wait := start(func() (err error) {
		got, err = collect[item](t, d.url, Query("SELECT * FROM items"))
		return err
	})
	d.await(countWaiting, "1")
	writer.exec("COMMIT")
	must(t, wait())
	sameItems(t, got, items(6, 9))
}

func TestHolderTerminated(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE TABLE items "+spacious, insertItems("items", 1, 600))
	source, plans := newSource[item](d.url, Table("items"), SplitBy("id"), Connections(3)), 0
	plan, read := source.Plan, source.Read
	source.Concurrency = 1
	source.Plan = func(ctx context.Context) ([]connector.Split[split], error) { plans++; return plan(ctx) }
	var once sync.Once
	source.Read = func(ctx context.Context, s split, emit func(item) error) error {
		defer once.Do(func() {
			d.exec("UPDATE items SET id = id + 1000, name = 'item ' || id + 1000", "SELECT pg_terminate_backend(pid, 60000)"+ownSessions)
		})
		return read(ctx, s, emit)
	}
	got, err := local.Collect(t.Context(), connector.Read(engine.NewJob("lost"), source))
	must(t, err)
	if sameItems(t, got, items(1001, 1600)); plans != 2 {
		t.Errorf("%d plans, want 2", plans)
	}
	d.nothingLeft()
}

// After a restart, the name of a lost snapshot may be that of another one.
func TestSnapshotNameReused(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE TABLE items (id bigint, name text)", insertItems("items", 1, 5))
	old := planItems(t, d.url, Table("items"))
	d.exec("SELECT pg_terminate_backend(pid, 60000)" + ownSessions)
	old.expectLost()
	old.splits[0].Value.Snapshot.Name = planItems(t, d.url, Table("items")).splits[0].Value.Snapshot.Name
	old.expectLost()
}

func TestHolderYieldsToAlter(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE TABLE items "+spacious, insertItems("items", 1, 600), "DELETE FROM items WHERE id < 100")
	p, admin := planItems(t, d.url, Table("items")), d.another()
	file := d.text("SELECT pg_relation_filenode('items')")
	wait := start(func() error {
		_, err := admin.conn.Exec(t.Context(), "VACUUM FULL items")
		return err
	})
	// The holder yields by itself, so a busy machine may miss the wait.
	d.await("SELECT sign(("+countWaiting+") + (SELECT count(*) FROM pg_class WHERE relname = 'items' AND relfilenode <> "+file+"))", "1")
	p.expectLost()
	must(t, wait())
}

func TestServerTimeouts(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE TABLE items (id bigint, name text)", insertItems("items", 1, 1))
	url := d.user("GRANT SELECT ON items TO USER", "ALTER ROLE USER SET statement_timeout = 3000", "ALTER ROLE USER SET idle_in_transaction_session_timeout = 3000")
	p := planItems(t, url, Table("items"), Where("pg_sleep(3.2) IS NOT NULL"))
	p.expect(1, 1, items(1, 1))
	p.expect(1, 1, items(1, 1))
}

func TestStoppedReadCancelsStatement(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	stop := errors.New("enough")
	endless := planItems(t, d.url, Query("SELECT generate_series(1, 1e15::bigint) AS id, '' AS name"))
	if err := endless.Read(t.Context(), endless.splits[0].Value, func(item) error { return stop }); !errors.Is(err, stop) {
		t.Errorf("got %v, want the error of emit", err)
	}
	silent := planItems(t, d.url, Query("SELECT 1 AS id, pg_sleep(3600)::text AS name"))
	ctx, cancel := context.WithCancel(t.Context())
	wait := start(func() error { return silent.Read(ctx, silent.splits[0].Value, nil) })
	d.await("SELECT count(*)"+ownSessions+" AND wait_event = 'PgSleep'", "1")
	if cancel(); wait() == nil {
		t.Error("a cancelled read has succeeded")
	}
	d.await("SELECT count(*)"+ownSessions, "2") // the holders
}

func TestPlanRefuses(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE TABLE items (id bigint, name text, doc json)", "CREATE TABLE nameless (id bigint)", "CREATE TABLE texts (id text, name text)",
		`CREATE TABLE twice ("Id" bigint, "iD" bigint, name text)`)
	for _, c := range []struct {
		url     string
		from    Relation
		options []ReadOption
		want    string
	}{
		{d.url, Table("missing"), nil, "there is no table missing"},
		{d.url, Table("items; DROP TABLE items"), nil, "there is no table"},
		{d.url, Table("nameless"), nil, `there is no column "Name" among ["id"]`},
		{d.url, Table("twice"), nil, "several columns"},
		{d.url, Table("texts"), nil, `column "id" has the type text, which does not match int64: use string`},
		{d.url, Table("items"), []ReadOption{Where("size > 1")}, `column "size" does not exist`},
		{d.url, Table("items"), []ReadOption{Where("id > $1")}, "the arguments don't match"},
		{d.url, Table("items"), []ReadOption{Where("id > $1", struct{}{})}, "the arguments don't match"},
		{d.url, Table("items"), []ReadOption{SplitBy("size")}, `there is no column "size"`},
		{d.url, Table("items"), []ReadOption{SplitBy("doc")}, `split by column "doc"`},
		{d.url, Query("DELETE FROM items RETURNING *"), nil, "syntax error"},
		{d.user("GRANT SELECT (id) ON items TO USER"), Table("items"), nil, `needs SELECT on column "name"`},
		{d.user(), Query("SELECT * FROM items"), nil, "permission denied for table items"},
		{d.user("ALTER ROLE USER PASSWORD 'another'"), Table("items"), nil, "(SQLSTATE 28P01): check PGPASSWORD"},
	} {
		_, err := newSource[item](c.url, c.from, c.options...).Plan(t.Context())
		if refused(t, err, c.want); strings.Contains(fmt.Sprint(err), server.Password) {
			t.Errorf("the password is in %v", err)
		}
	}
	d.nothingLeft()
}

func TestSplitByNeedsRepeatableRows(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE TABLE items (id bigint, name text)", insertItems("items", 1, 100),
		"CREATE VIEW shuffled AS SELECT * FROM items ORDER BY random() LIMIT 100",
		"CREATE EXTENSION file_fdw", "CREATE SERVER files FOREIGN DATA WRAPPER file_fdw",
		"CREATE FOREIGN TABLE outside (id bigint, name text) SERVER files OPTIONS (filename '/dev/null')")
	parallel := d.url + "&parallel_setup_cost=0&parallel_tuple_cost=0&min_parallel_table_scan_size=0"
	for _, c := range []struct {
		from Relation
		want string
	}{
		{Table("shuffled"), "a volatile function"},
		{Query("SELECT * FROM items WHERE random() < $1", 2.0), "a volatile function"},
		{Query("TABLE items UNION ALL TABLE outside"), "a foreign table"},
		{Query("TABLE items LIMIT 100"), "a LIMIT without ORDER BY"},
		{Query("TABLE items ORDER BY id LIMIT 100"), ""},
		{Query("WITH i AS MATERIALIZED (TABLE items) SELECT * FROM i WHERE id <= (SELECT max(id) FROM i)"), ""},
	} {
		options := []ReadOption{SplitBy("id")}
		if c.want != "" {
			_, err := collect[item](t, parallel, c.from, options...)
			refused(t, err, c.want)
			refused(t, err, "postgres.Repeatable()")
			_, err = collect[item](t, parallel, c.from)
			must(t, err)
			options = append(options, Repeatable())
		}
		got, err := collect[item](t, parallel, c.from, options...)
		must(t, err)
		sameItems(t, got, items(1, 100))
	}
	_, err := collect[item](t, d.url, Table("items"), Where("random() < 0.5"), SplitBy("id"))
	must(t, err)
}
