package table

import (
	"context"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/internal/base/diag/faulttest"
	"fletch/local"
)

// growing is a table whose version n has the IDs below n. Versions after the fourth add no rows.
type growing struct {
	id      string
	files   []File
	latest  atomic.Int64
	oldest  int64 // that has not expired
	commits int64 // that a writer makes before each look at the table
}

func newGrowing(t *testing.T, latest int64) *growing {
	t.Helper()
	g := &growing{id: " of g"}
	for _, r := range idRows(0, 4) {
		g.files = append(g.files, write(t, r))
	}
	g.latest.Store(latest)
	return g
}

func (g *growing) open(_ context.Context, _, at string) (*Snapshot, error) {
	version, err := strconv.ParseInt(strings.TrimSuffix(at, g.id), 10, 64)
	if err != nil {
		version = g.latest.Add(g.commits)
	}
	if version < g.oldest {
		return nil, Errorf("version %d has expired", version)
	}
	return &Snapshot{ID: strconv.FormatInt(version, 10) + g.id, Schema: Schema{Fields: []*Field{field(1, "id", Int64)}}, Scan: func(_ context.Context, s *Scan) error {
		from, err := strconv.ParseInt("0"+strings.TrimSuffix(s.Since, g.id), 10, 64)
		if s.Since != "" && from < g.oldest {
			return s.Lost("it has expired")
		}
		for ; from < min(version, 4) && err == nil; from++ {
			err = s.Add(g.files[from])
		}
		return err
	}}, nil
}

// copyTo appends the table to a directory, or fails after a checkpoint.
func (g *growing) copyTo(t *testing.T, dir string, o Options, config local.Config, fail bool) (warnings string) {
	t.Helper()
	job := engine.NewJob("copy")
	parquetio.WriteWith(engine.Map(engine.Checkpoint(read[idRow](job, g.open, o), "rows", "1"), func(r idRow) idRow {
		if fail {
			panic("on purpose")
		}
		return r
	}), dir, sink.Append())
	report, err := local.Run(t.Context(), job, config)
	if fail {
		faulttest.Want(t, err, fault.User, "on purpose")
	} else if err != nil {
		t.Fatal(err)
	}
	return strings.Join(report.Warnings, "\n")
}

func wantCopied(t *testing.T, dir string, versions ...int64) {
	t.Helper()
	got, err := local.Collect(t.Context(), parquetio.Read[idRow](engine.NewJob("check"), dir))
	if err != nil {
		t.Fatal(err)
	}
	var want []idRow
	for _, version := range versions {
		want = append(want, idRows(0, version)...)
	}
	byID := func(a, b idRow) int { return int(a.ID - b.ID) }
	same(t, slices.SortedFunc(slices.Values(got), byID), slices.SortedFunc(slices.Values(want), byID))
}

func TestOnlyNewRows(t *testing.T) {
	g, dir := newGrowing(t, 0), filepath.Join(t.TempDir(), "out")
	for _, version := range []int64{0, 2, 2, 3} {
		g.latest.Store(version)
		g.copyTo(t, dir, Options{OnlyNew: true}, local.Config{}, false)
		wantCopied(t, dir, version)
	}
	job := engine.NewJob("copy")
	parquetio.WriteWith(engine.Union(read[idRow](job, g.open, Options{OnlyNew: true}), read[idRow](job, g.open, Options{OnlyNew: true})), dir, sink.Append())
	_, err := local.Run(t.Context(), job, local.Config{Quiet: true})
	faulttest.Want(t, err, fault.Permanent, "share a position")
}

func TestPositionMovesWithoutNewRows(t *testing.T) {
	g, dir := newGrowing(t, 3), filepath.Join(t.TempDir(), "out")
	for range 3 {
		g.oldest = g.latest.Add(1) - 1
		g.copyTo(t, dir, Options{OnlyNew: true}, local.Config{}, false)
	}
	if parts, err := filepath.Glob(filepath.Join(dir, "*.parquet")); err != nil || len(parts) != 1 {
		t.Errorf("got the parts %v, %v; want only that of the first run", parts, err)
	}
	wantCopied(t, dir, 4)
}

func TestRetryReadsTheSameSnapshot(t *testing.T) {
	for _, onlyNew := range []bool{false, true} {
		for oldest, want := range []int64{1, 1, 3} {
			g, dir, o := newGrowing(t, 1), filepath.Join(t.TempDir(), "out"), Options{OnlyNew: onlyNew}
			g.copyTo(t, dir, o, local.Config{RunID: "monday"}, true)
			g.latest.Store(3)
			g.oldest = int64(oldest)
			if warnings := g.copyTo(t, dir, o, local.Config{RunID: "monday"}, false); strings.Contains(warnings, "all that is there now") != (want == 3) {
				t.Errorf("the retry has read version %d, and warns: %s", want, warnings)
			}
			if wantCopied(t, dir, want); onlyNew {
				g.latest.Store(4)
				g.copyTo(t, dir, o, local.Config{RunID: "tuesday"}, false)
				wantCopied(t, dir, 4)
			}
		}
	}
}

func TestSourcesShareASnapshot(t *testing.T) {
	g, job := newGrowing(t, 0), engine.NewJob("twice")
	g.commits = 1
	counts, err := local.Collect(t.Context(), engine.Count(engine.Union(read[idRow](job, g.open, Options{}), read[idRow](job, g.open, Options{}))))
	if err != nil || len(counts) == 0 || slices.ContainsFunc(counts, func(c engine.KV[idRow, int64]) bool { return c.Value != 2 }) {
		t.Errorf("got %v, %v; want each row twice", counts, err)
	}
}

func TestRecomputeReadsTheLatestSnapshot(t *testing.T) {
	g, dir := newGrowing(t, 1), filepath.Join(t.TempDir(), "out")
	g.copyTo(t, dir, Options{}, local.Config{RunID: "monday"}, true)
	g.latest.Store(3)
	g.copyTo(t, dir, Options{}, local.Config{RunID: "monday", Recompute: true}, false)
	wantCopied(t, dir, 3)
}

func (g *growing) newRows(job *engine.Job, name string) engine.Dataset[idRow] {
	return Read[idRow, source.Option](job, "test.Read", name, g.open, &Options{OnlyNew: true}, nil)
}

// appendTo runs a job. If it is to adopt, it must be refused without that.
func appendTo(t *testing.T, dir string, adopt bool, rows func(*engine.Job) engine.Dataset[idRow]) {
	t.Helper()
	job := engine.NewJob("copy")
	parquetio.WriteWith(rows(job), dir, sink.Append())
	_, err := local.Run(t.Context(), job, local.Config{})
	if adopt {
		if err == nil || !strings.Contains(err.Error(), "--adopt") {
			t.Fatalf("got %v, want the advice to adopt", err)
		}
		_, err = local.Run(t.Context(), job, local.Config{Adopt: true})
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestTablesMoveAndComeBack(t *testing.T) {
	g, h, dir := newGrowing(t, 0), newGrowing(t, 1), filepath.Join(t.TempDir(), "out")
	h.id = " of h"
	for i, place := range []string{"/old", "/new", "file:/old"} {
		versions := []int64{g.latest.Add(1), h.latest.Add(1)}
		appendTo(t, dir, i > 0, func(job *engine.Job) engine.Dataset[idRow] {
			return engine.Union(g.newRows(job, place+"/g"), h.newRows(job, place+"/h"))
		})
		wantCopied(t, dir, versions...)
	}
}

func TestOutputHasRowsButNoPosition(t *testing.T) {
	for _, options := range [][]parquetio.Option{nil, {source.OnlyNewFiles()}} {
		g, dir := newGrowing(t, 1), filepath.Join(t.TempDir(), "out")
		appendTo(t, dir, false, func(job *engine.Job) engine.Dataset[idRow] {
			return parquetio.Read[idRow](job, strings.TrimPrefix(g.files[0].Location, "file:"), options...)
		})
		for _, version := range []int64{1, 2} {
			g.latest.Store(version)
			appendTo(t, dir, version == 1, func(job *engine.Job) engine.Dataset[idRow] { return g.newRows(job, "/g") })
			wantCopied(t, dir, version)
		}
	}
}

func TestAdoptSkipsAGap(t *testing.T) {
	g, dir := newGrowing(t, 1), filepath.Join(t.TempDir(), "out")
	rows := func(job *engine.Job) engine.Dataset[idRow] { return g.newRows(job, "/g") }
	appendTo(t, dir, false, rows)
	g.oldest = g.latest.Add(1)

	moved := engine.NewJob("copy")
	parquetio.WriteWith(g.newRows(moved, "/moved"), dir, sink.Append())
	_, err := local.Run(t.Context(), moved, local.Config{Adopt: true})
	faulttest.Want(t, err, fault.Permanent, "it has expired")

	appendTo(t, dir, true, rows)
	g.latest.Store(4)
	g.files[2].Location, g.files[3] = "/vacuumed", g.files[0]
	appendTo(t, dir, true, rows)
	wantCopied(t, dir, 1, 1)
}

func TestUnusedSourceKeepsItsPosition(t *testing.T) {
	g, h, dir := newGrowing(t, 3), newGrowing(t, 1), filepath.Join(t.TempDir(), "out")
	appendTo(t, dir, false, func(job *engine.Job) engine.Dataset[idRow] {
		g.newRows(job, "/g")
		return h.newRows(job, "/h")
	})
	appendTo(t, dir, false, func(job *engine.Job) engine.Dataset[idRow] {
		return engine.Union(g.newRows(job, "/g"), h.newRows(job, "/h"))
	})
	wantCopied(t, dir, 1, 3)
}

func TestAmbiguousPositions(t *testing.T) {
	g, dir := newGrowing(t, 1), filepath.Join(t.TempDir(), "out")
	run := func(name, place string, adopt bool) error {
		job := engine.NewJob(name)
		parquetio.WriteWith(engine.Union(g.newRows(job, place+"/g"), g.newRows(job, place+"/copy")), dir, sink.Append())
		_, err := local.Run(t.Context(), job, local.Config{Adopt: adopt})
		return err
	}
	if err := run("europe", "/old", false); err != nil {
		t.Fatal(err)
	}
	faulttest.Want(t, run("europe", "/new", true), fault.Permanent, "one source at a time")
	faulttest.Want(t, run("asia", "/old", false), fault.Permanent, "the position of job europe")
	for _, adopt := range []bool{true, false} {
		if err := run("emea", "/old", adopt); err != nil {
			t.Fatal(err)
		}
	}
	faulttest.Want(t, run("europe", "/old", false), fault.Permanent, "the position of job emea")
	wantCopied(t, dir, 1, 1)
}

func TestNewRowsBeforeTheFirstNewFile(t *testing.T) {
	g, in, dir := newGrowing(t, 0), t.TempDir(), filepath.Join(t.TempDir(), "out")
	for range 2 {
		g.latest.Add(1)
		appendTo(t, dir, false, func(job *engine.Job) engine.Dataset[idRow] {
			return engine.Union(g.newRows(job, "/g"), parquetio.Read[idRow](job, in, source.OnlyNewFiles()))
		})
	}
	wantCopied(t, dir, 2)
}
