//go:build integration

package postgres

import (
	"testing"

	"fletch/connector"
)

func expectContents(t *testing.T, url string, want connector.Contents) {
	t.Helper()
	if got, err := newSink[item](url, "items").Contents(t.Context()); err != nil || got != want {
		t.Fatalf("the contents are %v, want %v: %v", got, want, err)
	}
}

func TestContents(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems+" PARTITION BY RANGE (id)", "CREATE TABLE part PARTITION OF items DEFAULT")
	s := stage(t, d.url, items(1, 2))
	expectContents(t, d.url, connector.NoRecords)
	must(t, s.commit())
	expectContents(t, d.url, connector.SomeRecords)

	for _, locked := range []string{"items", "part"} {
		d.exec("BEGIN", "LOCK TABLE "+locked)
		expectContents(t, d.url+patient, connector.UnknownContents)
		d.exec("ROLLBACK")
	}

	expectContents(t, d.user("GRANT INSERT ON items TO USER"), connector.UnknownContents)
	reader := d.user("GRANT SELECT (name) ON items TO USER")
	expectContents(t, reader, connector.SomeRecords)
	d.exec("ALTER TABLE items ENABLE ROW LEVEL SECURITY")
	expectContents(t, reader, connector.UnknownContents)
	d.exec("CREATE POLICY everything ON items USING (true)", "TRUNCATE items")
	expectContents(t, reader, connector.NoRecords)
}
