package tablewrites

import (
	"context"
	"encoding/json"
	"net/http/httptest"
	"os"
	"testing"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/format/iceberg"
	"fletch/format/sink"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/object"
	"fletch/local"
)

func TestEscapesInURLs(t *testing.T) {
	for _, c := range []struct{ format, scheme string }{{"disk", "file://"}, {"disk", "file:"}, {"delta", ""}} {
		l := newLake(t, c.format)
		dir := c.scheme + l.root
		at := func(name string) *lake { l.root = dir + name; return l }
		at("/a b").add("a1")
		at("/a%20b/").add("a2")
		at("/a%20b").expect("a1 a2")
		if format := must(listing.TableFormat(t.Context(), l.root)); format != "delta" {
			t.Errorf("%s has the format %q", l.root, format)
		}
		at("/a%2520b").add("b1") // from now on, the literal table exists
		at("/a%20b").add("b2")
		at("/a%20b").expect("b1 b2")
		at("/a b").expect("a1 a2")
	}
}

func TestPercentSignsInPaths(t *testing.T) {
	l := newLake(t, "disk")
	dir := l.root
	for _, l.root = range []string{dir + "/a b", dir + "/a%20b", "file://" + dir + "/100%"} {
		l.add("a1")
		l.expect("a1")
	}
}

func TestEscapesInIcebergURLs(t *testing.T) {
	for _, c := range []struct{ stored, named string }{{" b", "%20b"}, {"%20b", "%20b"}, {"%20b", "%2520b"}} {
		l := newLake(t, "iceberg")
		name := l.root + c.named
		l.root += c.stored
		l.add("a1")
		files := map[string][]byte{"v1.metadata.json": must(json.Marshal(l.catalog.meta)), "version-hint.text": {'1'}}
		for file, content := range files {
			must(l.Put(t.Context(), "t"+c.stored+"/metadata/"+file, content, object.Condition{}))
		}
		for _, name := range []string{name, name + "/metadata/v1.metadata.json"} {
			if got, err := local.Collect(t.Context(), iceberg.Read[row](newJob(), name)); len(got) != 1 {
				t.Errorf("%s: got %v, %v", name, got, err)
			}
		}
	}
}

func TestRewriteByAnEscapedURL(t *testing.T) {
	l := newLake(t, "disk")
	l.root = "file://" + l.root + "/a%20b"
	l.add("a1")
	job, config := write(l, read[row](l, newJob()), sink.Replace()), local.Config{RunID: "monday"}
	list := job.Program()[0].ListTable
	job.Program()[0].ListTable = func(ctx context.Context, r exec.TableRequest) (exec.TableListing, error) {
		defer l.add("b1")
		return list(ctx, r)
	}
	l.outcome(l.run(job, config), "have changed while it ran")
	l.outcome(l.run(write(l, read[row](l, newJob()), sink.Replace()), config), "")
	l.expect("a1 b1")
}

func TestOneTableUnderTwoNames(t *testing.T) {
	for _, c := range []struct{ first, second, rows, fails, has string }{
		{"append", "append", "a3", "", "a1 a2 a3"},
		{"replace", "append", "a3", "", "a2 a3"},
		{"append", "replace", "a3", "engine.Union", "a1"},
		{"append", "partitions", "a3", "engine.Union", "a1 a2"},
		{"replace", "replace", "a3", "engine.Union", "a1"},
		{"replace", "partitions", "a3", "engine.Union", "a1"},
		{"partitions", "partitions", "b3", "", "a2 b3"},
		{"partitions", "partitions", "a3", "engine.Union", "a2"},
	} {
		for _, format := range []string{"disk", "iceberg"} {
			l, job := newLake(t, format), newJob()
			modes := map[string]sink.Option{
				"append": sink.Append(), "replace": sink.Replace(), "partitions": l.partitions,
			}
			l.add("a1")
			write(l, engine.FromSlice(job, rows("a2")), modes[c.first])
			write(l.alias(), engine.FromSlice(job, rows(c.rows)), modes[c.second])
			l.outcome(l.run(job, local.Config{}), c.fails)
			if c.fails != "" {
				l.outcome(l.run(job, local.Config{Resume: true}), c.fails)
			}
			l.expect(c.has)
		}
	}
}

// alias returns another name for the table.
func (l *lake) alias() *lake {
	if l.catalog != nil {
		server := httptest.NewServer(l.catalog)
		l.t.Cleanup(server.Close)
		return &lake{catalog: l.catalog, url: server.URL}
	}
	link := l.t.TempDir() + "/link"
	must(0, os.Symlink(l.root, link))
	return &lake{root: link}
}
