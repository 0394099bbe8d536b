//go:build integration

package postgres

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

func TestCommitNamesTheRecord(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE DOMAIN short AS text CHECK (length(VALUE) < 12)",
		"CREATE FUNCTION veto() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN IF NEW.id = 0 THEN RAISE 'vetoed'; END IF; RETURN NEW; END$$")
	const trigger = " INSERT ON items FOR EACH ROW EXECUTE FUNCTION veto()"
	for _, c := range []struct {
		table  string
		option WriteOption
		bad    item
		want   string
	}{
		{keyedItems, Upsert("id"), item{7, "again"}, "at the record (id, name)=(7, again): several records have the same key"},
		{keyedItems + "; " + insertItems("items", 1, 3), Replace(), item{7, "again"}, "(7, again)"},
		{keyedItems, Connections(1), item{7, "again"}, "(7, again)"},
		{"CREATE TABLE items (id bigint CHECK (id > 0), name text)", Connections(1), item{0, "zero"}, "(0, zero)"},
		{"CREATE TABLE items (id bigint, name short)", Connections(1), item{0, "far too long"}, "(0, far too long)"},
		{keyedItems + "; CREATE TRIGGER t BEFORE" + trigger, Connections(1), item{0, "zero"}, "(0, zero)"},
		{keyedItems + "; CREATE TRIGGER t AFTER" + trigger, Connections(1), item{0, "zero"}, "vetoed"},
	} {
		d.exec("DROP TABLE IF EXISTS items", c.table)
		// The server shows no key to a user who can't read the table.
		url := d.user("GRANT INSERT, DELETE ON items TO USER", "GRANT CREATE ON SCHEMA public TO USER")
		if strings.Contains(c.want, "same key") {
			url = d.url
		}
		before := d.text("SELECT count(*) FROM items")
		s := stage(t, url, append(append(items(1, 15_000), c.bad), items(15_001, 15_100)...), c.option)
		err := s.commit()
		if refused(t, err, c.want); c.want == "vetoed" && strings.Contains(fmt.Sprint(err), "at the record") {
			t.Errorf("an innocent record is blamed: %v", err)
		}
		d.expect("SELECT count(*) FROM items", before)
		must(t, s.cleanup())
	}
	d.nothingLeft()
}

func TestQuarantine(t *testing.T) {
	t.Parallel()
	type record struct {
		ID   int
		Name *string
		Doc  json.RawMessage
	}
	d := newDatabase(t, "CREATE TABLE t (id int, name varchar(3) NOT NULL, doc jsonb)")
	run := func(most int, records ...record) (quarantine string, err error) {
		job, out := engine.NewJob("load"), t.TempDir()+"/out"
		in := engine.FromSlice(job, records)
		Write(in, d.url, "t", Replace())
		textio.Write(engine.Map(in, func(r record) string { return fmt.Sprint(r.ID) }), out)
		if _, err := local.Run(t.Context(), job, local.Config{MaxFailedRecords: most}); err != nil {
			return "", err
		}
		lines, err := os.ReadFile(out + "/_quarantine.jsonl")
		return string(lines), err
	}
	good := record{1, new("äöü"), []byte(`["\ud83d\ude00", "\\u0000"]`)}
	bad := []record{
		{2, new("a\x00"), nil}, {3, new("\xff"), nil}, {4, new("long"), nil}, {5, nil, nil},
		{6, new(""), []byte(`{`)}, {7, new(""), []byte(`"\u0000"`)}, {8, new(""), []byte(`"\ud83d"`)},
	}
	for _, r := range bad {
		if _, err := run(0, good, r); err == nil || !strings.Contains(err.Error(), fmt.Sprint("ID:", r.ID)) && !strings.Contains(err.Error(), fmt.Sprint(`"ID":`, r.ID)) {
			t.Errorf("got %v, want an error that names the record %d", err, r.ID)
		}
	}
	if lines, err := run(len(bad), append(bad, good)...); err != nil || strings.Count(lines, "\n") != len(bad) {
		t.Errorf("the quarantine has %s, %v", lines, err)
	}
	d.expect("SELECT id, name FROM t", "1|äöü")
}

func TestDatabaseEncodings(t *testing.T) {
	t.Parallel()
	for encoding, c := range map[string]struct{ good, bad, want string }{
		"LATIN1":    {"äö", "€", "U+20AC"},
		"SQL_ASCII": {"ä", "äö", "too long"},
	} {
		name := fmt.Sprint("test", names.Add(1))
		_, err := server.SQL(t.Context(), "CREATE DATABASE "+name+" TEMPLATE template0 ENCODING "+encoding)
		must(t, err)
		d := connect(t, server.URL(name)+"?client_encoding=UTF8&passfile="+server.Passfile)
		same(d, "varchar(2)", "'"+c.good+"'", c.good)
		unwritable(d, "varchar(2)", c.bad, c.want)
	}
}
