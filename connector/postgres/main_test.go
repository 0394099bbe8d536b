//go:build integration

package postgres

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/fault"
	"fletch/local"
	"fletch/test/servers"
)

// server is shared by the tests that don't crash it.
var server *servers.PostgresServer

func TestMain(m *testing.M) {
	var err error
	if server, err = servers.StartPostgres(context.Background()); err != nil {
		log.Fatal(err)
	}
	// The tests open thousands of connections, and create many databases.
	_, err = server.SQL(context.Background(), "SET password_encryption = md5", "ALTER ROLE postgres PASSWORD '"+server.Password+"'",
		"ALTER SYSTEM SET fsync = off", "SELECT pg_reload_conf()")
	if err != nil {
		log.Fatal(errors.Join(err, server.Close()))
	}
	code := m.Run()
	if err := server.Close(); err != nil {
		log.Fatal(err)
	}
	if err := goleak.Find(); code == 0 && err != nil {
		log.Fatal(err)
	}
	os.Exit(code)
}

// item is the record of most tests.
type item struct {
	ID   int64
	Name string
}

func items(from, to int64) (all []item) {
	for id := from; id <= to; id++ {
		all = append(all, item{id, fmt.Sprint("item ", id)})
	}
	return all
}

// insertItems returns a statement that inserts what items returns.
func insertItems(table string, from, to int) string {
	return fmt.Sprintf("INSERT INTO %s (id, name) SELECT i, 'item ' || i FROM generate_series(%d, %d) i", table, from, to)
}

func sameItems(t *testing.T, got, want []item) {
	t.Helper()
	slices.SortFunc(got, func(a, b item) int { return int(a.ID - b.ID) })
	if !slices.Equal(got, want) {
		t.Fatalf("%d items, want %d: %.200s", len(got), len(want), fmt.Sprint(got[:min(len(got), 20)]))
	}
}

// database is a database of one test, with a connection of the superuser.
type database struct {
	t    *testing.T
	url  string
	conn *pgx.Conn
}

var names atomic.Int64

func newDatabase(t *testing.T, statements ...string) *database {
	t.Helper()
	name := fmt.Sprint("test", names.Add(1))
	_, err := server.SQL(t.Context(), "CREATE DATABASE "+name)
	must(t, err)
	d := connect(t, server.URL(name)+"?sslmode=disable&passfile="+server.Passfile)
	d.exec(statements...)
	return d
}

func connect(t *testing.T, url string) *database {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), url)
	must(t, err)
	t.Cleanup(func() { conn.Close(context.Background()) })
	return &database{t, url, conn}
}

// in returns the database for a subtest.
func (d *database) in(t *testing.T) *database { return &database{t, d.url, d.conn} }

// another returns another connection.
func (d *database) another() *database { return connect(d.t, d.url) }

// user creates a user, runs statements in which USER stands for it, and returns its URL.
func (d *database) user(statements ...string) string {
	d.t.Helper()
	name := fmt.Sprint("user", names.Add(1))
	d.exec("CREATE USER " + name + " PASSWORD '" + server.Password + "'")
	for _, s := range statements {
		d.exec(strings.ReplaceAll(s, "USER", name))
	}
	return strings.Replace(d.url, "postgres@", name+"@", 1)
}

func (d *database) exec(statements ...string) {
	d.t.Helper()
	for _, s := range statements {
		if _, err := d.conn.Exec(d.t.Context(), s); err != nil {
			d.t.Fatalf("%s: %v", s, err)
		}
	}
}

// text returns the rows of a query as psql prints them, but with spaces between them.
func (d *database) text(query string) string {
	d.t.Helper()
	results, err := d.conn.PgConn().Exec(d.t.Context(), query).ReadAll()
	must(d.t, err)
	return strings.Join(each(results[0].Rows, func(row [][]byte) string {
		return strings.Join(each(row, func(value []byte) string { return string(value) }), "|")
	}), " ")
}

func (d *database) expect(query, want string) {
	d.t.Helper()
	if got := d.text(query); got != want {
		d.t.Fatalf("%s: %.300s, want %s", query, got, want)
	}
}

// await polls until a query has a result.
func (d *database) await(query, want string) {
	d.t.Helper()
	for tick, late := time.Tick(5*time.Millisecond), time.After(time.Minute); d.text(query) != want; {
		select {
		case <-tick:
		case <-late:
			d.expect(query, want)
		}
	}
}

const (
	ownSessions   = " FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'fletch'"
	countWaiting  = "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'"
	stagingTables = "SELECT oid::regclass::text FROM pg_class WHERE relname LIKE 'fletch%'"
)

// nothingLeft checks that there is neither a staging table nor a session of the connector.
func (d *database) nothingLeft() {
	d.t.Helper()
	d.expect(stagingTables, "")
	d.await("SELECT count(*)"+ownSessions, "0")
}

func collect[T any](t *testing.T, url string, from Relation, options ...ReadOption) ([]T, error) {
	return local.Collect(t.Context(), Read[T](engine.NewJob("read"), url, from, options...))
}

func store[T any](t *testing.T, records []T, url, table string, options ...WriteOption) error {
	job := engine.NewJob("write")
	Write(engine.FromSlice(job, records), url, table, options...)
	_, err := local.Run(t.Context(), job, local.Config{})
	return err
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// refused checks that an error is permanent and has a text.
func refused(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) || fault.ClassOf(err) != fault.Permanent {
		t.Errorf("got %v (%v), want a permanent error with %q", err, fault.ClassOf(err), text)
	}
}

// start calls f on another goroutine, and returns a function that waits for its result.
func start(f func() error) (wait func() error) {
	done := make(chan error, 1)
	go func() { done <- f() }()
	return func() error { return <-done }
}
