package inspect

import (
	"context"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
)

// inLake changes to a directory with the Delta Lake table orders and the Iceberg table customers.
func inLake(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	for _, table := range []string{"examples/lakehouse/orders", "test/cluster/testdata/tables/customers"} {
		if err := os.CopyFS(filepath.Join(dir, filepath.Base(table)), os.DirFS("../../../../"+table)); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(dir)
	return dir
}

func removeFiles(patterns ...string) {
	for _, pattern := range patterns {
		names, _ := filepath.Glob(pattern)
		for _, name := range names {
			os.Remove(name)
		}
	}
}

// wantRead checks the number of records and the call that reads them, or the end of the error.
func wantRead(t *testing.T, name string, config Config, want string) {
	t.Helper()
	in, err := Open(t.Context(), name, config)
	got := fmt.Sprint(err)
	if err == nil {
		source, _ := in.Source()
		got = fmt.Sprint(len(lines(t, in, 9)), " ", source.Read("x"))
	}
	if !strings.HasSuffix(got, want) {
		t.Errorf("%s:\n got %s\nwant %s", name, got, want)
	}
}

func TestSnapshots(t *testing.T) {
	dir, store := inLake(t), new(objecttest.Memory)
	fs.WalkDir(os.DirFS(dir), ".", func(name string, _ fs.DirEntry, _ error) error {
		if text, err := os.ReadFile(name); err == nil {
			store.Put(t.Context(), name, text, object.Condition{})
		}
		return nil
	})
	scheme := fmt.Sprintf("lake%p", store)
	object.Register(scheme, func(context.Context, string, url.Values) (object.Client, error) { return store, nil })
	first := strings.Fields(open(t, "customers/metadata/v1.metadata.json", Config{}).Snapshot)[1]
	late := time.Date(2200, time.May, 1, 0, 0, 0, 0, time.UTC)
	const asOf = ".AsOf(time.Date(2200, time.May, 1, 0, 0, 0, 0, time.UTC)))"
	for _, test := range []struct {
		name   string
		config Config
		want   string
	}{
		{"orders", Config{}, "6 delta.Read[Record](job, x)"},
		{"orders/", Config{Snapshot: "1"}, "3 delta.Read[Record](job, x, delta.Version(1))"},
		{"orders", Config{AsOf: &late}, "6 delta.Read[Record](job, x, delta" + asOf},
		{"orders", Config{Snapshot: "main"}, "the number of a version"},
		{"orders", Config{Format: Parquet}, "Name the whole table, with --format delta"},
		{"customers", Config{}, "3 iceberg.Read[Record](job, x)"},
		{"customers", Config{Snapshot: first}, "4 iceberg.Read[Record](job, x, iceberg.Snapshot(" + first + "))"},
		{"customers", Config{Snapshot: "main"}, `3 iceberg.Read[Record](job, x, iceberg.Ref("main"))`},
		{"customers", Config{Snapshot: "2026"}, `4 iceberg.Read[Record](job, x, iceberg.Ref("2026"))`},
		{"customers", Config{AsOf: &late}, "3 iceberg.Read[Record](job, x, iceberg" + asOf},
		{"customers/metadata/v1.metadata.json", Config{}, "4 iceberg.Read[Record](job, x)"},
		{"customers/metadata/v1.metadata.json", Config{RecordsAt: []string{}}, "1 jsonio.Read[Record](job, x)"},
		{"customers/data", Config{}, "Name the whole table, with --format iceberg"},
		{"customers/data", Config{Snapshot: "1"}, "or --catalog"},
	} {
		wantRead(t, test.name, test.config, test.want)
		wantRead(t, scheme+"://bucket/"+test.name, test.config, test.want)
	}
}

func TestCatalog(t *testing.T) {
	const metadata = `{"format-version":2,"table-uuid":"u","location":%q,"current-schema-id":0,"partition-specs":[{"spec-id":0,"fields":[]}],
		"schemas":[{"schema-id":0,"type":"struct","fields":[{"id":1,"name":"id","type":"long","required":true},{"id":2,"name":"odd","type":"tensor"}]}]}`
	dir, routes := t.TempDir(), http.NewServeMux()
	routes.HandleFunc("/v1/config", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"defaults":{},"overrides":{}}`) })
	routes.HandleFunc("/v1/namespaces/sales/tables/orders", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, `{"metadata":`+metadata+`}`, dir) })
	server := httptest.NewServer(routes)
	defer server.Close()
	config := Config{Catalog: server.URL}
	wantRead(t, "sales.orders", config, fmt.Sprintf("0 iceberg.Read[Record](job, x, iceberg.Catalog(%q))", server.URL))
	if got := columns(open(t, "sales.orders", config)); !strings.HasPrefix(got, "id int64, odd (it ") {
		t.Errorf("the columns are %s", got)
	}
}

// TestTableAsFiles has inputs that look like tables but can't be opened as such.
func TestTableAsFiles(t *testing.T) {
	inLake(t)
	refused := func(name string, config Config, want string) {
		t.Helper()
		if _, err := Open(t.Context(), name, config); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %s", name, err, want)
		}
	}
	removeFiles("customers/metadata/version-hint.text")
	refused("customers", Config{}, "--catalog URL")
	removeFiles("customers/metadata/v3.*", "customers/data/*-deletes.parquet")
	wantRead(t, "customers", Config{}, "4 parquetio.Read[Record](job, x)")
	refused("customers", Config{Snapshot: "main"}, "--catalog URL")
	removeFiles("customers/metadata/*-m0.avro")
	refused("customers/metadata/v1.metadata.json", Config{}, "-m0.avro")
	write(t, "photo.metadata.json", `{"width":3}`)
	wantRead(t, "photo.metadata.json", Config{}, "1 jsonio.Read[Record](job, x)")
}
