package iceberg

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"time"
)

func TestDirectory(t *testing.T) {
	l := newLake(t.TempDir())
	for _, name := range []string{"v9", "v10", "v11.gz", "v13", "00014-a"} {
		l.commit("append", l.manifest(0, object{"path": "/" + name}))
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		w.Write([]byte(l.text()))
		w.Close()
		l.put(name+".metadata.json", packed.String())
	}
	expect(t, planned(listing(l.dir, "", "")), "error: iceberg.Catalog(url)")
	for hint, want := range map[string]string{
		"9\n": "/v11.gz", "8": "/v11.gz", "11": "/v11.gz", "13": "/v13", "00014-a": "/00014-a", "00014-a.metadata.json": "/00014-a",
		"14": "error: has no metadata file", "": "error: has no metadata file", "../metadata/v9": "error: has no metadata file",
	} {
		l.put(hintFile, hint)
		expect(t, planned(listing(l.dir, "", "")), want)
	}
}

func TestCopy(t *testing.T) {
	l, other := newLake(t.TempDir()), newLake(t.TempDir())
	l.commit("append", l.manifest(0, object{"path": "file:" + l.dir + "/a"}))
	name := other.put("v1.metadata.json", l.text())
	expect(t, planned(listing(name, "", "")), l.dir+"/a")
	must(0, os.CopyFS(other.dir, os.DirFS(l.dir)))
	expect(t, planned(listing(name, "", "")), other.dir+"/a")
}

func TestCatalog(t *testing.T) {
	l := newLake(t.TempDir())
	l.commit("append", l.manifest(0, object{"path": "/a"}))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"defaults": {}, "overrides": {}, "metadata": %s}`, l.text())
	}))
	defer server.Close()
	expect(t, planned(listing("sales.orders", "", "", Catalog(server.URL))), "/a")
	_, err := (&options{catalog: &server.URL}).OpenTable(t.Context(), "orders")
	expect(t, fmt.Sprint(err), "error: give its namespace")
}

func TestSelection(t *testing.T) {
	l := newLake(t.TempDir())
	for _, path := range []string{"/1", "/2", "/3"} {
		l.commit("overwrite", l.manifest(0, object{"path": path}))
	}
	l.meta["schemas"] = []object{{"fields": []object{column(1, "id", "int")}}, {"schema-id": 1, "fields": []object{column(1, "ID", "long")}}}
	l.meta["current-schema-id"], l.meta["current-snapshot-id"] = 1, 1
	l.meta["refs"] = object{"b": object{"snapshot-id": 3, "type": "branch"}, "t": object{"snapshot-id": 2, "type": "tag"}}
	l.meta["snapshot-log"] = []logEntry{{1, 10}, {2, 20}, {1, 30}}
	for _, c := range []struct {
		option       Option
		want, column string
	}{
		{OnlyNewRows(), "/1", "ID"}, {Ref("main"), "/1", "ID"}, {Ref("b"), "/3", "ID"}, {Ref("t"), "/2", "id"}, {Snapshot(1), "/1", "id"},
		{AsOf(time.UnixMilli(20)), "/2", "id"}, {AsOf(time.UnixMilli(19)), "/1", "id"}, {AsOf(time.UnixMilli(99)), "/1", "id"},
	} {
		for at, want := range map[string]string{"": c.want, "snapshot 2 of u": "/2"} {
			got, err := listing(l.save(), "", at, c.option)
			expect(t, planned(got, err), want)
			expect(t, layoutOf(got).Schema.Fields[0].Name, c.column)
		}
	}
	expect(t, l.plan(Ref("x")), "error: no branch or tag")
	expect(t, l.plan(Snapshot(-1)), "error: no snapshot -1")
	expect(t, l.plan(AsOf(time.UnixMilli(9))), "error: name a time from 1970-01-01T00:00:00.01Z on")
	expect(t, planned(listing(l.save(), "", "snapshot 2 of v")), "error: another table")
}
