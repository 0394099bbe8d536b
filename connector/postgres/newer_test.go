//go:build integration

package postgres

import (
	"slices"
	"testing"
)

func TestKeepNewer(t *testing.T) {
	t.Parallel()
	type version struct {
		ID, At *int
		Name   string
	}
	d := newDatabase(t, "CREATE TABLE items (id int UNIQUE, at int, name text CHECK (name <> 'bad'))")
	records := []version{
		{new(1), new(10), "newer"}, {new(2), new(4), "older"}, {new(3), new(5), "tie"}, {new(4), nil, "null"}, {new(5), new(0), "value"}, {new(6), nil, "null"},
		{new(7), new(9), "bad"}, {new(7), new(10), "a"}, {new(7), new(10), "b"}, {new(7), nil, "z"}, {new(8), nil, "a"}, {new(8), nil, "b"},
	}
	write := func(records []version) error { return store(t, records, d.url, "items", KeepNewer("AT"), Upsert("id")) }
	for range 2 {
		d.exec("TRUNCATE items", "INSERT INTO items SELECT i, CASE WHEN i < 5 THEN 5 END, 'row' FROM generate_series(1, 6) i")
		must(t, write(records))
		d.expect("TABLE items ORDER BY id", "1|10|newer 2|5|row 3|5|row 4|5|row 5|0|value 6||row 7|10|b 8||b")
		slices.Reverse(records)
	}
	const versions = "SELECT xmin FROM items ORDER BY id"
	before := d.text(versions)
	must(t, write(records))
	d.expect(versions, before)

	must(t, write([]version{{nil, new(1), "a"}, {nil, new(2), "b"}}))
	d.expect("SELECT name FROM items WHERE id IS NULL ORDER BY name", "a b")
}

// The staged values are text with the default collation, whose order is not that of the column.
func TestKeepNewerOrdersAsTheColumn(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	for column, values := range map[string][2]string{"interval": {"9 days", "10 days"}, `text COLLATE "und-x-icu"`: {"a", "B"}, `text COLLATE "C"`: {"B", "a"}} {
		d.exec("DROP TABLE IF EXISTS items", "CREATE TABLE items (id bigint PRIMARY KEY, name "+column+")")
		older, newer := item{1, values[0]}, item{1, values[1]}
		for _, records := range [][]item{{older, newer}, {older}} {
			must(t, stage(t, d.url, records, Upsert("id"), KeepNewer("name")).commit())
			d.expect("SELECT name FROM items", newer.Name)
		}
	}
}

func TestKeepNewerRefuses(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE TABLE items (id bigint PRIMARY KEY, name json)", "CREATE TABLE hosts (id bigint PRIMARY KEY, name text)",
		"CREATE FUNCTION veto() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN IF NEW.id = 2 THEN RAISE 'vetoed'; END IF; RETURN NEW; END$$",
		"CREATE TRIGGER veto BEFORE INSERT ON hosts FOR EACH ROW EXECUTE FUNCTION veto()")
	for column, want := range map[string]string{"at": "a field for the column of KeepNewer", "id": "is part of the key", "name": "a type that has an order"} {
		refused(t, newSink[item](d.url, "items", Upsert("id"), KeepNewer(column)).Begin(t.Context(), "id"), want)
	}
	s := stageIn(t, d.url, "hosts", []item{{1, "a"}, {1, "b"}, {2, "c"}, {2, "d"}, {3, "e"}}, Upsert("id"), KeepNewer("name"))
	refused(t, s.commit(), "at the record (id, name)=(2, d)")
}
