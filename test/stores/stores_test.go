//go:build stores

package stores

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/delta"
	"fletch/format/iceberg"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/local"
	"fletch/report"
	_ "fletch/storage/s3"
	"fletch/test/servers"
)

type row struct {
	ID   int64
	Hash []byte // it does not compress
}

// largeRows need an upload of several chunks.
const largeRows = 600_000

type output struct {
	write func(engine.Dataset[row], sink.Option)
	read  func(*engine.Job) engine.Dataset[row]
}

func directory(path string) output {
	return output{
		func(in engine.Dataset[row], mode sink.Option) { parquetio.WriteWith(in, path, mode) },
		func(job *engine.Job) engine.Dataset[row] { return parquetio.Read[row](job, path) },
	}
}

func deltaTable(path string) output {
	return output{
		func(in engine.Dataset[row], mode sink.Option) { delta.Write(in, path, delta.Create(), mode) },
		func(job *engine.Job) engine.Dataset[row] { return delta.Read[row](job, path) },
	}
}

func icebergTable(catalog string) output {
	return output{
		func(in engine.Dataset[row], mode sink.Option) {
			iceberg.Write(in, catalog, "db.t", iceberg.Create(), mode)
		},
		func(job *engine.Job) engine.Dataset[row] {
			return iceberg.Read[row](job, "db.t", iceberg.Catalog(catalog))
		},
	}
}

// run writes the rows with the IDs from one up to another.
func (o output) run(t *testing.T, from, to int64, mode sink.Option, runID string) (report.Job, error) {
	job := engine.NewJob("test")
	o.write(engine.Map(engine.Range(job, from, to), func(id int64) row {
		sum := sha256.Sum256(fmt.Append(nil, id))
		return row{id, sum[:]}
	}), mode)
	return local.Run(t.Context(), job, local.Config{RunID: runID, Lease: 12 * time.Second})
}

func (o output) ids(t *testing.T) []int64 {
	t.Helper()
	ids, err := local.Collect(t.Context(), engine.Map(o.read(engine.NewJob("read")), func(r row) int64 { return r.ID }))
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(ids)
	return ids
}

func (o output) wantRefusal(t *testing.T) {
	if _, err := o.run(t, 0, 1, sink.Append(), ""); !strings.Contains(fmt.Sprint(err), "single_writer=true") {
		t.Errorf("an append says %v", err)
	}
}

// oneAtATime leaves the rows 0 and 1.
func (o output) oneAtATime(t *testing.T) {
	for _, step := range []struct {
		from, to int64
		mode     sink.Option
		runID    string
	}{
		{0, 1, sink.Append(), ""},
		{1, largeRows, sink.Append(), ""},
		{0, 1, sink.Replace(), ""},
		{1, 2, sink.Append(), "monday"},
		{1, 2, sink.Append(), "monday"},
	} {
		result, err := o.run(t, step.from, step.to, step.mode, step.runID)
		if err != nil || strings.Contains(fmt.Sprint(result.Warnings), "can lose commits") {
			t.Fatalf("%+v: %v, with the warnings %q", step, err, result.Warnings)
		}
		if ids := o.ids(t); len(ids) != int(step.to) || len(slices.Compact(ids)) != int(step.to) {
			t.Fatalf("%+v leaves %d rows", step, len(ids))
		}
	}
}

// race appends with 25 jobs at once. A job may fail only with the permitted text. The output must get the others' rows.
func (o output) race(t *testing.T, permitted string) {
	want, errs := o.ids(t), make([]error, 25)
	var jobs sync.WaitGroup
	for i := range int64(len(errs)) {
		jobs.Go(func() { _, errs[i] = o.run(t, 100+i, 101+i, sink.Append(), "") })
	}
	jobs.Wait()
	for i, err := range errs {
		if err == nil {
			want = append(want, int64(100+i))
		} else if permitted == "" || !strings.Contains(err.Error(), permitted) {
			t.Error(err)
		}
	}
	if got := o.ids(t); !slices.Equal(got, want) {
		t.Errorf("the output has %v, want %v", got, want)
	}
}

func TestStores(t *testing.T) {
	for _, test := range []struct {
		name    string
		start   func(testing.TB) servers.S3Server
		options string
		ignores bool
	}{
		{name: "rclone", start: servers.Rclone, ignores: true},
		{name: "Garage", start: servers.Garage, ignores: true},
		{name: "SeaweedFS", start: servers.SeaweedFS},
		{name: "MinIO", start: servers.MinIO},
		{name: "MinIO with KMS", start: servers.MinIO, options: "&kms_key=" + servers.KMSKey},
	} {
		t.Run(test.name, func(t *testing.T) {
			options := "?endpoint=" + test.start(t).Endpoint + test.options // a process has one client for each URL
			if test.ignores {
				directory("s3://bucket/files" + options).wantRefusal(t)
				deltaTable("s3://bucket/table" + options).wantRefusal(t)
				options += "&single_writer=true"
			}
			files, table := directory("s3://bucket/files"+options), deltaTable("s3://bucket/table"+options)
			files.oneAtATime(t)
			table.oneAtATime(t)
			if !test.ignores {
				files.race(t, "is writing output")
				table.race(t, "")
			}
		})
	}
}

func TestNessie(t *testing.T) {
	catalog := servers.Nessie(t, servers.MinIO(t))
	table, copied := icebergTable(catalog), deltaTable(t.TempDir())
	follow := func() {
		job := engine.NewJob("follow")
		copied.write(iceberg.Read[row](job, "db.t", iceberg.Catalog(catalog), iceberg.OnlyNewRows()), sink.Append())
		if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
			t.Fatal(err)
		}
		if got, want := copied.ids(t), table.ids(t); !slices.Equal(got, want) {
			t.Errorf("the copy has %v, want %v", got, want)
		}
	}
	table.oneAtATime(t)
	follow()
	table.race(t, "")
	follow()
}
