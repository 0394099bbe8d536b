//go:build integration

package postgres

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"fletch/test/servers"
)

func TestStagingIsNotReplicated(t *testing.T) {
	t.Parallel()
	own := servers.Postgres(t)
	url := own.URL("postgres") + "?passfile=" + own.Passfile
	restart := func() *database {
		own.Crash()
		must(t, own.Start(t.Context()))
		return connect(t, url)
	}
	connect(t, url).exec("ALTER SYSTEM SET wal_level = logical")
	d := restart()
	d.exec(keyedItems, "CREATE SCHEMA scratch", "CREATE PUBLICATION p FOR TABLES IN SCHEMA public")
	persistence := func(s *staged, want string) *staged {
		t.Helper()
		d.expect("SELECT relpersistence FROM pg_class WHERE relname = '"+stagingName(s.id)+"'", want)
		return s
	}
	lost := persistence(stage(t, url, items(1, 2), Replace()), "u")
	d.exec("SELECT pg_create_logical_replication_slot('s', 'pgoutput')")
	done := persistence(stage(t, url, items(3, 4), StagingSchema("public")), "u")
	durable := persistence(stage(t, url, items(5, 6), StagingSchema("Scratch")), "p")
	must(t, done.commit())
	d.expect(`SELECT bool_or(position('items' IN data) > 0), bool_or(position('fletch_staging' IN data) > 0)
		FROM pg_logical_slot_peek_binary_changes('s', NULL, NULL, 'proto_version', '1', 'publication_names', 'p')`, "t|f")

	d = restart()
	refused(t, lost.commit(), "has 0 of the job's 2 rows")
	must(t, errors.Join(done.commit(), durable.commit()))
	d.expect("SELECT id FROM items ORDER BY id", "3 4 5 6")

	d.exec("DROP PUBLICATION p")
	persistence(stage(t, url, nil), "u") // because of the slot
	d.exec("CREATE PUBLICATION everything FOR ALL TABLES")
	persistence(stage(t, url, nil, StagingSchema("scratch")), "u")
}

func TestStagingIsPrivate(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems)
	writer := d.user("GRANT INSERT ON items TO USER", "GRANT CREATE ON SCHEMA public TO USER", "ALTER DEFAULT PRIVILEGES FOR ROLE USER GRANT ALL ON TABLES TO PUBLIC")
	name, _, _ := strings.Cut(strings.TrimPrefix(writer, "postgres://"), "@")
	granted := connect(t, d.user("ALTER DEFAULT PRIVILEGES FOR ROLE "+name+" IN SCHEMA public GRANT SELECT, TRUNCATE ON TABLES TO USER"))
	s := stage(t, writer, items(1, 2))
	granted.expect("SELECT has_table_privilege('"+stagingName(s.id)+"', 'SELECT, INSERT, TRUNCATE')", "f")
	connect(t, d.user("GRANT pg_read_all_data TO USER")).expect("SELECT count(*) FROM "+stagingName(s.id), "0")
	must(t, s.commit())
	d.expect("SELECT id FROM items", "1 2")
}

func TestStagingSchema(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems, `CREATE SCHEMA "My Scratch"`)
	s := stage(t, d.url, items(1, 2), StagingSchema(`"My Scratch"`))
	d.expect(stagingTables, `"My Scratch".`+stagingName(s.id))
	must(t, errors.Join(s.commit(), s.cleanup()))
	refused(t, newSink[item](d.url, "items", StagingSchema("missing")).Begin(t.Context(), "id"), "the schema missing does not exist")
	refused(t, newSink[item](d.user("GRANT INSERT ON items TO USER"), "items", StagingSchema(`"My Scratch"`)).Begin(t.Context(), "id"), "lacks CREATE")
	d.nothingLeft()
}

func TestColumnAlteredWhileStaging(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems)
	s := stage(t, d.url, items(1, 2))
	d.exec("ALTER TABLE items ALTER id TYPE numeric")
	_, err := s.Write(t.Context(), s.id, "late", slices.Values(items(3, 4)))
	refused(t, err, `column "id" has been altered`)
}
