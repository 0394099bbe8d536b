//go:build integration

package stored

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"fletch/connector/postgres"
	"fletch/engine"
	"fletch/test/servers"
	"fletch/test/stored/internal/fixture"
)

const (
	dumpFile = "postgres.sql"
	// databaseURL is the same on every machine. startDatabase puts the server's address into the environment.
	databaseURL = "postgres:///postgres"
)

// sessionSetup matches the lines of a dump that other versions of PostgreSQL may not understand.
var sessionSetup = regexp.MustCompile(`(?m)^(SET |\\).*\n`)

func init() {
	outputs["postgres"] = tableOutput("orders")
	outputs["refunds"] = tableOutput("refunds")
	input := tableOutput("input")
	sources["all-postgres"] = source{deliverTo(input), input.read}
}

func tableOutput(table string) output {
	return output{
		write: func(rows engine.Dataset[row]) { postgres.Write(rows, databaseURL, table) },
		read: func(job *engine.Job) engine.Dataset[row] {
			return postgres.Read[row](job, databaseURL, postgres.Table(table))
		},
		version: func(t *testing.T) string { return sql(t, "SELECT xmin, id FROM "+table+" ORDER BY id") },
	}
}

// database is the server of the test that is running.
var database *servers.PostgresServer

func startDatabase(t *testing.T) {
	database = servers.Postgres(t)
	// The jobs open many connections and commit often.
	sql(t, "SET password_encryption = md5", "ALTER ROLE postgres PASSWORD '"+database.Password+"'",
		"ALTER SYSTEM SET fsync = off", "SELECT pg_reload_conf()")
	host, port, err := net.SplitHostPort(database.Address)
	must(t, err)
	t.Setenv("PGHOST", host)
	t.Setenv("PGPORT", port)
	t.Setenv("PGUSER", "postgres")
	t.Setenv("PGPASSFILE", database.Passfile)
}

func sql(t *testing.T, statements ...string) string {
	t.Helper()
	out, err := database.SQL(t.Context(), statements...)
	must(t, err)
	return out
}

// testWithDatabase is like f.Test, for a fixture that includes a dump. Each subtest has a new server.
func testWithDatabase(t *testing.T, f fixture.Fixture, test func(*testing.T)) {
	if write := f.Write; write != nil {
		f.Write = func(t *testing.T) {
			startDatabase(t)
			if f.From != "" {
				restore(t)
			} else {
				sql(t, "CREATE TABLE orders (id bigint NOT NULL)")
			}
			write(t)
			must(t, os.WriteFile(dumpFile, dump(t), 0o600))
		}
	}
	f.Test(t, func(t *testing.T) {
		startDatabase(t)
		restore(t)
		test(t)
		wantNothingStagedInDatabase(t)
	})
}

// dump returns the statements that restore the tables on a new server. Their OIDs will differ, except for that of an
// uncommitted staging table, because the record of its run has it.
func dump(t *testing.T) []byte {
	pgDump := func(selection ...string) []byte {
		program := filepath.Join(filepath.Dir(database.Psql()), "pg_dump")
		out, err := exec.Command(program, append(selection, "--inserts", databaseURL)...).Output()
		must(t, err)
		return sessionSetup.ReplaceAll(out, nil)
	}
	table, oid, isStaged := strings.Cut(sql(t, `SELECT relname, oid FROM pg_class
		WHERE relname ~ '^fletch_staging_' AND obj_description(oid, 'pg_class') !~ '^Fletch has committed'`), "|")
	if !isStaged {
		return pgDump("--table=public.*")
	}
	// Each large object takes the next OID.
	skipOIDs := fmt.Appendf(nil, "DO $$ BEGIN WHILE lo_create(0) < %s - 1 LOOP END LOOP; END $$;\n", oid)
	return slices.Concat(skipOIDs, pgDump("--table="+table), pgDump("--table=public.*", "--exclude-table="+table))
}

func restore(t *testing.T) { sql(t, fileContent(dumpFile)(t)) }

func wantNothingStagedInDatabase(t *testing.T) {
	for table := range strings.FieldsSeq(sql(t, "SELECT tablename FROM pg_tables WHERE tablename ~ '^fletch'")) {
		if !strings.HasPrefix(table, "fletch_state_") {
			t.Errorf("the table %s is left", table)
		} else if keys := sql(t, "SELECT key FROM "+table+" WHERE key LIKE 'runs.%'"); keys != "" {
			t.Errorf("the record of runs is left: %s", keys)
		}
	}
}

// TestPostgres continues a table and its state table, in the same ways as other tests continue other outputs.
func TestPostgres(t *testing.T) {
	for _, source := range []string{"objects", "delta"} {
		p := pipeline{source: source, outputs: []string{"postgres"}}
		testWithDatabase(t, p.fixture(), p.continueFinished)
	}
	for _, p := range []pipeline{objectsTo("delta", "postgres"), objectsTo("postgres", "directory")} {
		p.killed = true
		testWithDatabase(t, p.fixture(), p.retryKilled)
		testWithDatabase(t, continuedBy19(p.name(), "completed", p.runSecondDayAgain), p.continueFinished)
	}

	p := objectsTo("postgres")
	paged := p.withLedger("paged", p.writePage)
	testWithDatabase(t, paged, func(t *testing.T) { p.continuePaged(t, 2) })
	appended := continuedBy19(paged.Name, "appended", p.runThirdDay)
	testWithDatabase(t, appended, func(t *testing.T) { p.continuePaged(t, 3) })
	t.Run("second job", func(t *testing.T) { testWithDatabase(t, p.withoutLedger(), p.shareWithSecondJob) })
	t.Run("gzipped", func(t *testing.T) { testWithDatabase(t, p.withoutLedger(), p.adoptGzipped) })
}

// TestResumeBetweenOutputs resumes a job with a checkpoint, whose second output has refused its rows.
func TestResumeBetweenOutputs(t *testing.T) {
	for _, p := range []pipeline{
		{job: "checkpointed", source: "all-objects", outputs: []string{"directory", "refunds"}},
		{job: "checkpointed", source: "all-postgres", outputs: []string{"store", "refunds"}},
		{job: "checkpointed", source: "all-postgres", outputs: []string{"postgres", "refunds"}},
		{job: "checkpointed", source: "all-objects", outputs: []string{"delta", "refunds"}},
	} {
		c, since := p.command(""), "1.8"
		if p.outputs[0] == "delta" {
			since = "1.10"
		}
		if p.outputs[0] == "postgres" || p.outputs[0] == "delta" { // the others have their checkpoints beside their first output
			c = c.with("FLETCH_CHECKPOINTS=" + workDir + "checkpoints")
		}
		write := func(t *testing.T) {
			sql(t, "CREATE TABLE input (LIKE orders)")
			sql(t, "CREATE TABLE refunds (LIKE orders, CONSTRAINT refuses CHECK (id < 0))")
			p.deliver(t, 1)
			c.by(byRelease).fail(t, "refuses")
		}
		refused := fixture.Fixture{Name: p.name() + "-refused", Since: since, Write: write}
		testWithDatabase(t, refused, func(t *testing.T) {
			wantDays(t, 1, p.outputs[0])
			wantDays(t, 0, p.outputs[1])
			sql(t, "ALTER TABLE refunds DROP CONSTRAINT refuses")
			if p.source == "all-postgres" { // unlike a new file, a new row does not outdate the checkpoint
				p.deliver(t, 2)
			}
			c.by(byToday).with("FLETCH_RESUME=1").succeed(t)
			wantDays(t, 1, p.outputs...)
			wantNothingStaged(t)
		})
	}
}
