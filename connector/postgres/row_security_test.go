//go:build integration

package postgres

import (
	"strings"
	"testing"
)

func TestReplaceLeavesNoRows(t *testing.T) {
	t.Parallel()
	const (
		secure  = "ALTER TABLE items ENABLE ROW LEVEL SECURITY; "
		open    = secure + "CREATE POLICY p ON items USING (true); "
		policy  = "row-level security may keep Replace"
		kept    = "has kept Replace"
		trigger = " FOR EACH ROW EXECUTE FUNCTION keep_first(); "
	)
	d := newDatabase(t, "CREATE FUNCTION keep_first() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN CASE WHEN OLD.id > 1 THEN OLD END; END'")
	for _, c := range []struct{ setup, want string }{
		{secure + "CREATE POLICY r ON items FOR SELECT USING (true); CREATE POLICY w ON items FOR INSERT WITH CHECK (true)", policy},
		{secure + "CREATE POLICY p ON items USING (id > 1)", policy},
		{secure + "CREATE POLICY p ON items TO postgres USING (true)", policy},
		{secure + "ALTER TABLE items OWNER TO USER, FORCE ROW LEVEL SECURITY", policy},
		{open + "CREATE POLICY q ON items AS RESTRICTIVE FOR DELETE USING (id > 1)", policy},
		{"CREATE TRIGGER t BEFORE DELETE ON part" + trigger, kept},
		{"CREATE RULE r AS ON DELETE TO items DO INSTEAD NOTHING", kept},
		{"CREATE TRIGGER t BEFORE DELETE ON items" + trigger + "REVOKE SELECT ON items FROM USER", "needs SELECT"},
		{"CREATE TRIGGER t AFTER DELETE ON items" + trigger + "REVOKE SELECT ON items FROM USER", ""},
		{"CREATE TRIGGER t AFTER DELETE ON items" + trigger, ""},
		{open + "CREATE POLICY q ON items USING (id > 1)", ""},
		{secure + "ALTER TABLE items OWNER TO USER", ""},
		{secure + "ALTER ROLE USER BYPASSRLS", ""},
		{"ALTER TABLE part ENABLE ROW LEVEL SECURITY", ""},
	} {
		d.exec("DROP TABLE IF EXISTS items", keyedItems+" PARTITION BY RANGE (id)", "CREATE TABLE part PARTITION OF items DEFAULT", insertItems("items", 1, 3))
		url := d.user("GRANT ALL ON items TO USER", "GRANT CREATE ON SCHEMA public TO USER")
		s := stage(t, url, items(8, 9), Replace())
		name, _, _ := strings.Cut(strings.TrimPrefix(url, "postgres://"), "@")
		d.exec(strings.ReplaceAll(c.setup, "USER", name))
		if c.want == "" {
			must(t, s.commit())
			d.expect("SELECT id FROM items ORDER BY id", "8 9")
			continue
		}
		refused(t, s.commit(), c.want)
		d.expect("SELECT id FROM items ORDER BY id", "1 2 3")
		if c.want == policy {
			refused(t, s.Begin(t.Context(), "early"), policy)
		}
	}
}

func TestUpsertOfHiddenRowFails(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems, insertItems("items", 1, 3), "ALTER TABLE items ENABLE ROW LEVEL SECURITY", "CREATE POLICY p ON items USING (name = 'mine')")
	url := d.user("GRANT ALL ON items TO USER", "GRANT CREATE ON SCHEMA public TO USER")
	err := stage(t, url, []item{{7, "mine"}, {2, "mine"}, {8, "mine"}}, Upsert("id")).commit()
	refused(t, err, "row-level security")
	refused(t, err, "(id, name)=(2, mine)")
}

func TestHiddenRowsFailTheJob(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE TABLE plain (id bigint, name text)", insertItems("plain", 1, 3),
		"CREATE TABLE closed AS TABLE plain", "ALTER TABLE closed ENABLE ROW LEVEL SECURITY",
		"CREATE TABLE partly AS TABLE plain", "ALTER TABLE partly ENABLE ROW LEVEL SECURITY", "CREATE POLICY p ON partly USING (id > 1)",
		"CREATE TABLE opened (LIKE plain) PARTITION BY RANGE (id)", "CREATE TABLE part PARTITION OF opened DEFAULT", "CREATE POLICY p ON opened USING (true)",
		"ALTER TABLE opened ENABLE ROW LEVEL SECURITY", "ALTER TABLE part ENABLE ROW LEVEL SECURITY",
		"CREATE VIEW of_superuser AS TABLE closed", "CREATE VIEW of_invoker WITH (security_invoker) AS TABLE closed", "CREATE VIEW of_user AS TABLE closed")
	url := d.user("GRANT SELECT ON ALL TABLES IN SCHEMA public TO USER", "ALTER VIEW of_user OWNER TO USER")
	for _, c := range []struct {
		url  string
		from Relation
		want string
	}{
		{url, Table("closed"), "closed"}, {url, Table("partly"), "partly"}, {url, Table("of_invoker"), "closed"}, {d.url, Table("of_user"), "closed"},
		{url, Query("SELECT * FROM plain WHERE id IN (SELECT id FROM partly WHERE id < $1)", 9), "partly"},
		{url, Table("plain"), ""}, {url, Table("opened"), ""}, {url, Table("of_superuser"), ""}, {d.url, Table("closed"), ""},
	} {
		if _, err := collect[item](t, c.url, c.from); c.want == "" {
			must(t, err)
		} else {
			refused(t, err, "may hide rows of "+c.want+": add the option postgres.VisibleRows()")
		}
	}
	d.exec("CREATE FUNCTION indirect() RETURNS SETOF plain LANGUAGE plpgsql AS 'BEGIN RETURN QUERY TABLE partly; END'")
	besideOpened := Query("SELECT * FROM indirect() UNION ALL TABLE opened")
	for _, from := range []Relation{Table("partly"), Query("SELECT * FROM indirect()"), besideOpened} {
		_, err := collect[item](t, url, from)
		refused(t, err, "postgres.VisibleRows()")
		got, err := collect[item](t, url, from, VisibleRows())
		must(t, err)
		sameItems(t, got, items(2, 3))
	}
}
