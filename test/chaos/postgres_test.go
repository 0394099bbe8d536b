//go:build integration

package chaos

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/base/diag/failpoint"
	"fletch/test/harness"
	"fletch/test/servers"
)

// TestPostgres kills executors, workers, leaders and the database while a job copies a table: in its reads, in its commit, and around
// that. The copy must have each row once, all from one snapshot, and nothing staged may be left, even if the job fails or is cancelled.
func TestPostgres(t *testing.T) { t.Run("postgres", postgresStorms) }

const copiedRows = 100_000

// A gate is a sequence, which no snapshot hides and no crash resets. While its value is 1, those who pass it wait. The gate "committing"
// is inside the statement COMMIT, so the transaction succeeds even if its client is killed there. The connector runs deferred triggers before
// that statement, so one of them defers the gate again.
var postgresSchema = []string{
	"CREATE SEQUENCE reading", "CREATE SEQUENCE inserting", "CREATE SEQUENCE committing",
	`CREATE FUNCTION pass(gate regclass) RETURNS bool LANGUAGE plpgsql AS
		'BEGIN WHILE pg_sequence_last_value(gate) = 1 LOOP PERFORM pg_sleep(0.02); END LOOP; RETURN true; END'`,
	"CREATE FUNCTION hold() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pass(TG_NAME::regclass); RETURN NULL; END'",
	fmt.Sprintf("CREATE TABLE items AS SELECT i::bigint AS id, 'old' AS name FROM generate_series(1, %d) i", copiedRows),
	"ALTER TABLE items ENABLE ROW LEVEL SECURITY",
	fmt.Sprintf("CREATE POLICY reading ON items USING (CASE WHEN id = %d THEN pass('reading') ELSE true END)", copiedRows*2/3),
	"CREATE TABLE copied (LIKE items, CHECK (name <> 'refused'))",
	"CREATE TRIGGER inserting AFTER INSERT ON copied EXECUTE FUNCTION hold()",
	"CREATE TABLE commits ()",
	"CREATE CONSTRAINT TRIGGER committing AFTER INSERT ON commits INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION hold()",
	`CREATE FUNCTION defer() RETURNS trigger LANGUAGE plpgsql AS
		'BEGIN SET CONSTRAINTS committing DEFERRED; INSERT INTO commits DEFAULT VALUES; RETURN NULL; END'`,
	"CREATE CONSTRAINT TRIGGER deferring AFTER INSERT ON copied INITIALLY DEFERRED FOR EACH ROW WHEN (NEW.id = 1) EXECUTE FUNCTION defer()",
	"GRANT ALL ON items, copied, commits, reading, inserting, committing TO public", "GRANT CREATE ON SCHEMA public TO public",
}

// copier is a cluster and a database, in one test.
type copier struct {
	*harness.Cluster
	t      *testing.T
	db     *servers.PostgresServer
	submit []string // the arguments of fletch submit
	random *rand.Rand
}

func postgresStorms(t *testing.T) {
	c := copier{t: t, db: servers.Postgres(t)}
	c.sql(append(postgresSchema, "CREATE USER copier PASSWORD '"+c.db.Password+"'")...)
	password := filepath.Join(t.TempDir(), "password")
	harness.Must(t, os.WriteFile(password, []byte(c.db.Password), 0o600))
	c.submit = []string{
		"--secret-env", "PGPASSWORD=@" + password, fletch.Plugin(t, "../../examples/postgres"),
		"--url", "postgres://copier@" + c.db.Address + "/postgres", "--visible-rows", "--from", "items", "--to", "copied",
	}
	// Workers with failpoints have no sandbox.
	c.Cluster = fletch.Cluster(t, harness.Size{Masters: 3, Workers: 2, Memory: "512MiB", Slots: 2, Failpoints: true, Environment: []string{"FLETCH_UNCONFINED_SECRETS=true"}})
	s := storm{name: "postgres", short: 1, long: 10}
	for i := range uint64(s.jobs()) {
		t.Run(fmt.Sprintf("seed=%d", *seed+i), func(t *testing.T) {
			c.t, c.random = t, rand.New(rand.NewPCG(*seed+i, 0))
			c.storm()
		})
	}
}

// storm runs jobs until each fault has hit a read and a commit.
func (c *copier) storm() {
	faults := []func(){c.killExecutors, c.killWorkers, c.killLeaderAndWorker, c.crashDatabase}
	points := []failpoint.Point{failpoint.MasterPublishing, failpoint.MasterPublished}
	commits, shift := c.random.Perm(len(faults)), c.random.IntN(2)
	for i, fault := range faults {
		gate := []string{"inserting", "committing"}[(i+shift)%2]
		id := c.begin(gate)
		c.sql("UPDATE items SET name = 'new'")
		c.strike("reading", fault)
		fired := func() int { return 0 }
		if i < len(points) { // the cluster is whole, and the job can't end before its gate opens
			fired = c.Arm(c.t, points[i], killNow)
		}
		c.open("reading")
		if i == 0 {
			fired()
			harness.Must(c.t, c.Up())
		}
		c.strike(gate, faults[commits[i]])
		c.expect("SELECT count(*) FROM copied", "0")
		c.open(gate)
		fired()
		harness.Must(c.t, c.Up())
		c.end(id, 0, fmt.Sprintf("%d|%[1]d|1", copiedRows))
	}

	id := c.begin()
	c.strike("reading", faults[commits[0]])
	c.Run(c.t, 0, "job", "cancel", id)
	c.open("reading")
	c.end(id, 5, "0|0|0")

	c.sql("INSERT INTO items VALUES (0, 'refused')")
	id = c.begin()
	c.strike("reading", faults[commits[1]])
	c.open("reading")
	c.end(id, 1, "0|0|0")
	c.sql("DELETE FROM items WHERE id = 0")
}

// begin submits a job, and returns when it waits in a read. The given gates are closed too.
func (c *copier) begin(gates ...string) (id string) {
	c.t.Helper()
	harness.Must(c.t, c.Disarm())
	c.sql("TRUNCATE copied", "UPDATE items SET name = 'old' WHERE name = 'new'", "VACUUM FULL items")
	for _, gate := range append(gates, "reading") {
		c.sql("SELECT setval('" + gate + "', 1)")
	}
	id = c.Detach(c.t, c.submit...)
	c.awaitAt("reading")
	return id
}

func (c *copier) awaitAt(gate string) {
	c.t.Helper()
	statement := map[string]string{"reading": "SELECT", "inserting": "INSERT", "committing": "COMMIT"}[gate]
	c.await("SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND query LIKE '"+statement+"%'", "t")
}

// strike causes a fault while the job waits at a gate, and restarts what has ended.
func (c *copier) strike(gate string, fault func()) {
	c.t.Helper()
	c.awaitAt(gate)
	fault()
	harness.Must(c.t, c.Up())
}

func (c *copier) open(gate string) { c.sql("SELECT setval('" + gate + "', 2)") }

// end checks the job's exit code, the numbers of rows, keys and snapshots in the copy, and that nothing is left.
func (c *copier) end(id string, code int, want string) {
	c.t.Helper()
	c.Run(c.t, code, "job", "wait", "--quiet", id)
	c.await("SELECT count(*) FROM pg_class WHERE relname LIKE 'fletch%'", "0")
	c.await("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'fletch'", "0")
	c.expect("SELECT count(*), count(DISTINCT id), count(DISTINCT name) FROM copied", want)
	if strings.Contains(c.Logs(), c.db.Password) {
		c.t.Error("the password is in a log")
	}
}

func (c *copier) killExecutors() { fletch.KillExecutors(c.t, c.Workers...) }
func (c *copier) killWorkers()   { fletch.Kill(c.t, c.Workers[0].PID, c.Workers[1].PID) }

func (c *copier) killLeaderAndWorker() {
	fletch.Kill(c.t, c.Leader(c.t).PID, c.Workers[c.random.IntN(len(c.Workers))].PID)
}

func (c *copier) crashDatabase() {
	c.db.Crash()
	harness.Must(c.t, c.db.Start(c.t.Context()))
}

func (c *copier) sql(statements ...string) string {
	c.t.Helper()
	out, err := c.db.SQL(c.t.Context(), statements...)
	harness.Must(c.t, err)
	return out
}

func (c *copier) expect(query, want string) {
	c.t.Helper()
	if got := c.sql(query); got != want {
		c.t.Fatalf("%s: %s, want %s", query, got, want)
	}
}

func (c *copier) await(query, want string) {
	c.t.Helper()
	harness.Eventually(c.t, query+": "+want, func() bool { return c.sql(query) == want })
}
