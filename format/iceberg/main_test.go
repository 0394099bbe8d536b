package iceberg

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/avro"
	"github.com/twmb/avro/ocf"
	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/engine/exec"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type object = map[string]any

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func toJSON(v any) string { return string(must(json.Marshal(v))) }

// lake writes the metadata of a table. Tests of plans need no data files.
type lake struct {
	dir       string
	meta      object
	snapshots []object
	specs     []object
	avro      []ocf.WriterOpt
	files     int
}

func column(id int, name string, typ any) object { return object{"id": id, "name": name, "type": typ} }

// newLake returns a table with the column id and some more. Spec 0 is unpartitioned.
func newLake(dir string, columns ...object) *lake {
	l := &lake{dir: dir, avro: []ocf.WriterOpt{ocf.WithBlockCount(1)}, meta: object{
		"format-version": 3, "table-uuid": "u", "location": dir,
		"schemas": []object{{"fields": append(columns, column(1, "id", "long"))}},
	}}
	l.spec()
	return l
}

func (l *lake) put(name, content string) string {
	path := filepath.Join(l.dir, "metadata", name)
	must(0, os.MkdirAll(filepath.Dir(path), 0o755))
	return must(path, os.WriteFile(path, []byte(content), 0o644))
}

func by(transform string, source int) object {
	return object{"transform": transform, "source-id": source}
}

func (l *lake) spec(fields ...object) int {
	l.specs = append(l.specs, object{"spec-id": len(l.specs), "fields": append([]object{}, fields...)})
	return len(l.specs) - 1
}

// optional returns an Avro field. Most names in these tests are not those of the specification, so only their IDs find them.
func optional(id int, name string, types ...any) object {
	return object{"field-id": id, "name": name, "type": append([]any{"null"}, types...), "default": nil}
}

func record(name string, fields ...object) object {
	return object{"type": "record", "name": name, "fields": append([]object{}, fields...)}
}

func arrayOf(items any) object { return object{"type": "array", "items": items} }

func pairs(id int, name, typ string) object {
	return optional(id, name, arrayOf(record(name, object{"name": "key", "type": "int"}, object{"name": "value", "type": typ})))
}

func pair(id int, value any) []object { return []object{{"key": id, "value": value}} }

var compiled = map[string]*avro.Schema{}

func (l *lake) putAvro(schema object, records []object) (path string, size int) {
	var out bytes.Buffer
	text := toJSON(schema)
	if compiled[text] == nil {
		compiled[text] = avro.MustParse(text)
	}
	w := must(ocf.NewWriter(&out, compiled[text], l.avro...))
	for _, r := range records {
		must(0, w.Encode(r))
	}
	must(0, w.Close())
	l.files++
	return l.put(fmt.Sprint(l.files, ".avro"), out.String()), out.Len()
}

// manifest writes a manifest for the next commit. Each object has the fields of an entry, of its file and of its partition (p0, p1).
func (l *lake) manifest(spec int, files ...object) object {
	var tuple, entries []object
	for i := range l.specs[spec]["fields"].([]object) { // in reverse
		tuple = append([]object{optional(1000+i, fmt.Sprint("p", i), "int", "long", "float", "double", "string", "bytes", "boolean")}, tuple...)
	}
	counts := map[any]int{}
	for _, f := range files {
		status, values := cmp.Or(f["status"], any(added)), object{}
		for _, field := range tuple {
			values[field["name"].(string)] = f[field["name"].(string)]
		}
		f["tuple"], f["format"], f["size"] = values, cmp.Or(f["format"], "PARQUET"), cmp.Or(f["size"], 100)
		entries = append(entries, object{"status": status, "commit": f["commit"], "seq": f["seq"], "file": f})
		counts[status]++
	}
	path, size := l.putAvro(record("entry", optional(0, "status", "int"), optional(1, "commit", "long"), optional(3, "seq", "long"),
		optional(2, "file", record("file", optional(134, "content", "int"), optional(100, "path", "string"), optional(101, "format", "string"),
			optional(102, "tuple", record("tuple", tuple...)), optional(103, "rows", "long"), optional(104, "size", "long"),
			pairs(108, "sizes", "long"), pairs(109, "values", "long"), pairs(110, "nulls", "long"), pairs(125, "lower", "bytes"), pairs(128, "upper", "bytes"),
			optional(131, "key", "bytes"), optional(135, "ids", arrayOf("int")), optional(143, "of", "string"), optional(145, "length", "long")))), entries)
	content, _ := files[0]["content"].(int)
	return object{
		"path": path, "size": size, "spec": spec, "content": min(content, 1), "seq": len(l.snapshots) + 1, "commit": len(l.snapshots) + 1,
		"added": counts[added], "existing": counts[existing], "deleted": counts[deleted],
	}
}

// commit adds a snapshot, whose ID and sequence number count from 1.
func (l *lake) commit(operation string, manifests ...object) object {
	path, _ := l.putAvro(record("manifest", optional(500, "path", "string"), optional(501, "size", "long"), optional(502, "spec", "int"),
		optional(517, "content", "int"), optional(515, "seq", "long"), optional(503, "commit", "long"), optional(519, "key", "bytes"),
		optional(504, "added", "int"), optional(505, "existing", "int"), optional(506, "deleted", "int"),
		optional(507, "summaries", arrayOf(record("s", optional(509, "nulls", "boolean"), optional(510, "lower", "bytes"), optional(511, "upper", "bytes")))),
	), manifests)
	s := object{"snapshot-id": len(l.snapshots) + 1, "parent-snapshot-id": l.meta["current-snapshot-id"], "manifest-list": path, "schema-id": 0,
		"summary": object{"operation": operation}}
	l.snapshots, l.meta["current-snapshot-id"] = append(l.snapshots, s), s["snapshot-id"]
	return s
}

func (l *lake) text() string {
	l.meta["snapshots"], l.meta["partition-specs"] = l.snapshots, l.specs
	return toJSON(l.meta)
}

func (l *lake) save() string { return l.put("last.metadata.json", l.text()) }

type idRow struct{ ID int64 }

func listing(name, from, at string, options ...Option) (exec.TableListing, error) {
	job := engine.NewJob("list")
	Read[idRow](job, name, options...)
	return job.Program()[0].ListTable(context.Background(), exec.TableRequest{Name: name, From: from, At: at})
}

// planned returns the paths of a listing, or its error.
func planned(l exec.TableListing, err error) string {
	if err != nil {
		return "error: " + err.Error()
	}
	var paths []string
	for _, f := range l.Files {
		paths = append(paths, f.Path)
	}
	return strings.Join(paths, " ")
}

func (l *lake) plan(options ...Option) string { return planned(listing(l.save(), "", "", options...)) }

// expect compares two plans. Of an error, want has a part.
func expect(t *testing.T, got, want string) {
	t.Helper()
	if part, fails := strings.CutPrefix(want, "error: "); got != want && (!fails || !strings.Contains(got, part)) {
		t.Errorf("got %q, want %q", got, want)
	}
}
