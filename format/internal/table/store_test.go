package table

import (
	"strings"
	"testing"
)

func TestResolve(t *testing.T) {
	disk, s3, azure := Store{Root: "/copy", Moved: "s3a://lake/t/"}, Store{Root: "s3://lake/t", Options: "region=x"}, Store{Root: "az://c/t", Options: "account=a"}
	for _, test := range []struct {
		store          Store
		location, want string
	}{
		{disk, "file:/a%20b", "/a%20b|"},
		{disk, "file://localhost/a", "/a|"},
		{disk, "s3://lake/t/a", "/copy/a|"},
		{disk, "s3://lake/t2/a", "s3://lake/t2/a|"},
		{disk, "a", "neither an absolute path nor a URL"},
		{Store{Root: "/x/db/t", Moved: "db/t"}, "db/a", "/x/db/a|"},
		{disk, "hdfs://node/a", "not in an object store"},
		{s3, "s3a://other/a?endpoint=y", "s3://other/a?endpoint=y|region=x"},
		{s3, "gs://lake/a", "gs://lake/a|"},
		{s3, "file:///a", "not in an object store"},
		{s3, "https://example.com/a", "web server"},
		{s3, "abfss://c@a.dfs.core.windows.net/k", "az://c/k|account=a"},
		{azure, "abfss://c@a.dfs.example.com/k", "public cloud"},
		{azure, "abfss://c@b.dfs.core.windows.net/k", "another storage account"},
	} {
		name, options, err := test.store.resolve(test.location)
		if err == nil && name+"|"+options != test.want || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s in %s: got %s|%s, %v; want %s", test.location, test.store.Root, name, options, err, test.want)
		}
	}
}
