package tablewrites

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http/httptest"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/format/delta"
	"fletch/format/iceberg"
	"fletch/format/sink"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/local"
)

var (
	lakes  sync.Map // by bucket
	serial atomic.Int64
)

func TestMain(m *testing.M) {
	object.Register("lake", func(_ context.Context, bucket string, _ url.Values) (object.Client, error) {
		l, _ := lakes.Load(bucket)
		return l.(*lake), nil
	})
	m.Run()
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// lake is the place of one table, and its bucket.
type lake struct {
	objecttest.Memory
	t       *testing.T
	root    string
	catalog *catalog // nil for Delta Lake
	url     string

	create, partitions sink.Option
	around             atomic.Pointer[func(commit func() error) error] // of the next commit
}

func newLake(t *testing.T, format string) *lake {
	bucket := fmt.Sprint("bucket", serial.Add(1))
	l := &lake{t: t, root: "lake://" + bucket + "/t", create: delta.Create(), partitions: delta.ReplacePartitions()}
	l.LongPages, l.Hashes = true, true
	lakes.Store(bucket, l)
	switch format {
	case "disk":
		l.root = t.TempDir()
	case "iceberg":
		l.catalog, l.create, l.partitions = &catalog{lake: l}, iceberg.Create(), iceberg.ReplacePartitions()
		server := httptest.NewServer(l.catalog)
		t.Cleanup(server.Close)
		l.url = server.URL
	}
	return l
}

func inBoth(t *testing.T, test func(*testing.T, *lake)) {
	for _, format := range []string{"delta", "iceberg"} {
		t.Run(format, func(t *testing.T) { test(t, newLake(t, format)) })
	}
}

// aroundCommit lets a function decide when the next commit reaches the table, and what its writer hears.
func (l *lake) aroundCommit(f func(commit func() error) error) { l.around.Store(&f) }

func (l *lake) committing(commit func() error) error {
	if around := l.around.Swap(nil); around != nil {
		return (*around)(commit)
	}
	return commit()
}

func (l *lake) Put(ctx context.Context, key string, content []byte, when object.Condition) (string, error) {
	if err := ctx.Err(); err != nil {
		return "", err
	}
	if !strings.Contains(key, "_delta_log") || !strings.HasSuffix(key, ".json") {
		return l.Memory.Put(ctx, key, content, when)
	}
	err := l.committing(func() error { _, err := l.Memory.Put(ctx, key, content, when); return err })
	if errors.Is(err, errForbidden) {
		err = fault.WithClass(fault.Permanent, err)
	}
	return "", errors.Join(err, ctx.Err())
}

func write[T any](l *lake, in engine.Dataset[T], options ...sink.Option) *engine.Job {
	if l.catalog == nil {
		delta.Write(in, l.root, options...)
	} else {
		iceberg.Write(in, l.url, "db.t", options...)
	}
	return in.Job()
}

func read[T any](l *lake, job *engine.Job) engine.Dataset[T] {
	if l.catalog == nil {
		return delta.Read[T](job, l.root)
	}
	return iceberg.Read[T](job, "db.t", iceberg.Catalog(l.url))
}

func readEqual[T any](l *lake, column string, value any) engine.Dataset[T] {
	if l.catalog == nil {
		return delta.Read[T](newJob(), l.root, delta.Where(column, "=", value))
	}
	return iceberg.Read[T](newJob(), "db.t", iceberg.Catalog(l.url), iceberg.Where(column, "=", value))
}

func newJob() *engine.Job { return engine.NewJob("test") }

func (l *lake) run(job *engine.Job, config local.Config) error {
	_, err := local.Run(l.t.Context(), job, config)
	return err
}

func put[T any](l *lake, records []T, options ...sink.Option) error {
	return l.run(write(l, engine.FromSlice(newJob(), records), append(options, l.create)...), local.Config{})
}

// row is written as in a1.
type row struct {
	Part string
	N    int64
}

func rows(text string) (all []row) {
	for word := range strings.FieldsSeq(text) {
		all = append(all, row{word[:1], int64(word[1] - '0')})
	}
	return all
}

func (l *lake) add(text string, options ...sink.Option) {
	l.t.Helper()
	l.outcome(put(l, rows(text), append(options, sink.By("part"))...), "")
}

// asOther makes a job commit its last sink without a ledger, as other programs do.
func asOther(job *engine.Job) *engine.Job {
	job.Program()[len(job.Program())-1].Connector.State = false
	return job
}

func (l *lake) addAsOther(text string, options ...sink.Option) {
	l.t.Helper()
	job := write(l, engine.FromSlice(newJob(), rows(text)), append(options, sink.By("part"), l.create)...)
	l.outcome(l.run(asOther(job), local.Config{}), "")
}

// stopped checks that an error is a stop with some text.
func (l *lake) stopped(err error, want string) {
	l.t.Helper()
	if l.outcome(err, want); !fault.IsStop(err) {
		l.t.Errorf("%v is not a stop", err)
	}
}

// outcome checks that there is an error with some text, or none.
func (l *lake) outcome(err error, want string) {
	l.t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		l.t.Errorf("got the error %v, want %q", err, want)
	}
}

func (l *lake) expect(want string) {
	l.t.Helper()
	all, err := local.Collect(l.t.Context(), engine.Map(read[row](l, newJob()), func(r row) string { return fmt.Sprint(r.Part, r.N) }))
	if slices.Sort(all); err != nil || strings.Join(all, " ") != want {
		l.t.Errorf("the table has %v (%v), want %s", all, err, want)
	}
}

// names returns the table's files whose paths contain some text.
func (l *lake) names(part string) (names []string) {
	for _, o := range must(l.List(l.t.Context(), "", object.Cursor{})).Objects {
		names = append(names, o.Key)
	}
	names = slices.Concat(names, must(fs.Glob(os.DirFS(l.root), "*")), must(fs.Glob(os.DirFS(l.root), "*/*")))
	return slices.DeleteFunc(names, func(name string) bool { return !strings.Contains(name, part) })
}

func (l *lake) text(key string) string {
	return string(must(io.ReadAll(must(l.Get(l.t.Context(), key, "", 0, 1<<30)))))
}

// planned returns the names of the files that a source reads.
func planned[T any](l *lake, in engine.Dataset[T]) (names []string) {
	listing, _ := in.Job().Program()[0].ListTable(l.t.Context(), exec.TableRequest{Name: l.root}) // a missing table has no files
	for _, f := range listing.Files {
		names = append(names, path.Base(f.Path))
	}
	return names
}

// staged returns what jobs have left behind, unless rows were replaced.
func (l *lake) staged() []string {
	live := planned(l, read[row](l, newJob()))
	orphans := slices.DeleteFunc(l.names(".parquet"), func(name string) bool {
		return strings.Contains(name, "checkpoint") || slices.Contains(live, path.Base(name))
	})
	return append(orphans, l.records()...)
}

func (l *lake) records() []string {
	return slices.DeleteFunc(l.names("_fletch/"), func(name string) bool {
		return strings.Contains(name, "state-") || strings.Contains(name, "ledger-")
	})
}

// log commits actions to a Delta Lake table, as another writer.
func (l *lake) log(actions ...string) {
	version := -1
	if commits := l.names("_delta_log/0"); len(commits) > 0 {
		must(fmt.Sscanf(path.Base(commits[len(commits)-1]), "%d.", &version))
	}
	must(l.Memory.Put(l.t.Context(), fmt.Sprintf("t/_delta_log/%020d.json", version+1), []byte(strings.Join(actions, "\n")), object.Condition{Absent: true}))
}

// alter changes the columns that the table was created with, as another writer.
func (l *lake) alter(change func(columns []any) []any) {
	if l.catalog != nil {
		l.catalog.edit(func(meta jsonObject) {
			schema := meta["schemas"].([]any)[0].(jsonObject)
			schema["fields"], schema["schema-id"], meta["current-schema-id"] = change(schema["fields"].([]any)), 1, 1
		})
		return
	}
	var action map[string]jsonObject
	var schema jsonObject
	must(0, json.Unmarshal([]byte(strings.Split(l.text(l.names("_delta_log/0")[0]), "\n")[2]), &action))
	must(0, json.Unmarshal([]byte(action["metaData"]["schemaString"].(string)), &schema))
	schema["fields"] = change(schema["fields"].([]any))
	action["metaData"]["schemaString"] = string(must(json.Marshal(schema)))
	l.log(string(must(json.Marshal(action))))
}

// expire appends the row z0, and removes all history before that.
func (l *lake) expire() {
	if l.catalog != nil {
		l.addAsOther("z0")
		l.catalog.edit(func(meta jsonObject) { all := meta["snapshots"].([]any); meta["snapshots"] = all[len(all)-1:] })
		return
	}
	for range 10 {
		l.log(`{"commitInfo":{}}`)
	}
	old := l.names("_delta_log/0")
	l.addAsOther("z0")
	must(0, l.Delete(l.t.Context(), old...))
}
