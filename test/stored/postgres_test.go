//go:build integration

package stored

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"fletch/connector/postgres"
	"fletch/engine"
	"fletch/test/servers"
)

const dumpFile = "postgres.sql"

// sessionSetup matches the lines of a dump that other versions of PostgreSQL may not understand.
var sessionSetup = regexp.MustCompile(`(?m)^(SET |\\).*\n`)

// TestPostgres continues a table and its state table. They are restored from a dump, so their OIDs are new.
func TestPostgres(t *testing.T) {
	server := servers.Postgres(t)
	// The jobs open many connections and commit often.
	_, err := server.SQL(t.Context(),
		"SET password_encryption = md5", "ALTER ROLE postgres PASSWORD '"+server.Password+"'",
		"ALTER SYSTEM SET fsync = off", "SELECT pg_reload_conf()")
	must(t, err)
	t.Setenv("PGPASSFILE", server.Passfile)
	url := server.URL("postgres")
	outputs["postgres"] = output{
		write: func(rows engine.Dataset[row]) { postgres.Write(rows, url, "orders") },
		read: func(job *engine.Job) engine.Dataset[row] {
			return postgres.Read[row](job, url, postgres.Table("orders"))
		},
	}
	resetTo := func(t *testing.T, statements string) {
		_, err := server.SQL(t.Context(), "DROP SCHEMA public CASCADE", "CREATE SCHEMA public", statements)
		must(t, err)
	}

	for _, source := range []string{"objects", "delta"} {
		p := pipeline{source: source, outputs: []string{"postgres"}}
		write := func(t *testing.T) {
			resetTo(t, "CREATE TABLE orders (id bigint NOT NULL)")
			p.writeFixture(t)
			pgDump := filepath.Join(filepath.Dir(server.Psql()), "pg_dump")
			dump, err := exec.Command(pgDump, "--inserts", "--table=public.*", url).Output()
			must(t, err)
			must(t, os.WriteFile(dumpFile, sessionSetup.ReplaceAll(dump, nil), 0o600))
		}
		withFixtures(t, p.name(), write, func(t *testing.T) {
			dump, err := os.ReadFile(dumpFile)
			must(t, err)
			resetTo(t, string(dump))
			wantDays(t, 2, p.outputs...)
			p.repeatAndContinue(t)
		})
	}
}
