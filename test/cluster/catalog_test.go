//go:build integration

package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"fletch/test/harness"
	"fletch/test/servers"
)

const writeOrders = `
rows = pyarrow.table({"id": range(40), "shop": [f"shop{i % 3}" for i in range(40)]})
for namespace in "sales", "sales.north east":
    catalog.create_namespace(namespace)
    table = catalog.create_table(namespace + ".orders", rows.schema)
    for first in range(0, 40, 5):
        table.append(rows.slice(first, 5))
    table.delete("id < 7")
`

const checkCopy = `
rows = catalog.load_table("sales.north east.copy").scan().to_arrow().to_pylist()
assert sorted(tuple(row.values()) for row in rows) == [(i, f"shop{i % 3}") for i in range(7, 40)], rows
`

// TestCatalog reads tables of PyIceberg through a REST catalog, with each kind of login, in one process and on a cluster. It then writes a
// table for PyIceberg. Only the catalog has credentials for the store.
func TestCatalog(t *testing.T) {
	t.Parallel()
	catalog := servers.Iceberg(t)
	catalog.PyIceberg(t, writeOrders)
	var want []string
	for id := 7; id < 40; id++ {
		want = append(want, fmt.Sprintf("%d,shop%d", id, id%3))
	}
	slices.Sort(want)
	c := ownCluster(t, slices.Concat(catalog.Store.Environment, []string{"AWS_ACCESS_KEY_ID=" + servers.CatalogClient, "AWS_SECRET_ACCESS_KEY=wrong-key",
		"AWS_SESSION_TOKEN=", "AWS_PROFILE=", "ICEBERG_TOKEN=", "ICEBERG_CREDENTIAL="})...)
	dir, job := t.TempDir(), plugin(t, "catalog")
	secrets := []string{servers.CatalogToken, servers.CatalogSecret, servers.S3Secret}
	const token = "ICEBERG_TOKEN=" + servers.CatalogToken
	for i, test := range []struct{ table, options, secret, failure string }{
		{"sales.orders", "", token, ""},
		{"sales.orders", "", "ICEBERG_CREDENTIAL=" + servers.CatalogClient + ":" + servers.CatalogSecret, ""},
		{"sales.north east.orders", "?sigv4=glue&region=eu-west-1&warehouse=1:a/b", "AWS_SECRET_ACCESS_KEY=" + servers.CatalogSecret, ""},
		{"sales.orders", "?sigv4=glue", "AWS_SECRET_ACCESS_KEY=" + servers.CatalogSecret, "check the options sigv4 and region"},
		{"sales.orders", "", token + "x", "is wrong or has expired"},
		{"sales.returns", "", token, "Table does not exist"},
		{"sales.orders", "?vending=false", token, "does not accept the credentials"},
	} {
		for _, command := range [][]string{{"run", "--journal", fmt.Sprint(dir, "/journal", i)}, {"submit"}} {
			name, _, _ := strings.Cut(test.secret, "=")
			output := fmt.Sprint(dir, "/", command[0], i)
			cmd := c.Command(t.Context(), append(command, "--env", "AWS_ACCESS_KEY_ID", "--secret-env", name, "--split-size", "1KiB", job,
				"--catalog", catalog.Guard(t)+test.options, "--table", test.table, "--output", output)...)
			cmd.Env = append(cmd.Env, test.secret)
			shown, err := cmd.CombinedOutput()
			if (err != nil) != (test.failure != "") || !strings.Contains(string(shown), test.failure) {
				t.Fatalf("%s: %v, want the failure %q\n%s", cmd, err, test.failure, shown)
			}
			wantNone(t, secrets, "the output of "+cmd.String(), string(shown))
			if err != nil {
				continue
			}
			var got []string
			for _, part := range harness.Parts(t, output) {
				_, rows, _ := strings.Cut(string(part), "\n")
				got = append(got, strings.Fields(rows)...)
			}
			if slices.Sort(got); !slices.Equal(got, want) {
				t.Errorf("%s has read %q", cmd, got)
			}
		}
	}
	cmd := c.Command(t.Context(), "submit", "--id", "monday", "--env", "AWS_ACCESS_KEY_ID", "--secret-env", "AWS_SECRET_ACCESS_KEY", "--split-size", "1KiB", job,
		"--catalog", catalog.Guard(t)+"?sigv4=glue&region=eu-west-1", "--table", "sales.orders", "--copy", "sales.north east.copy")
	cmd.Env = append(cmd.Env, "AWS_SECRET_ACCESS_KEY="+servers.CatalogSecret)
	shown, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, shown)
	}
	catalog.PyIceberg(t, checkCopy)
	wantNone(t, secrets, "the output of "+cmd.String(), string(shown))
	wantNoneBelow(t, secrets, c.Dir, dir)
}
