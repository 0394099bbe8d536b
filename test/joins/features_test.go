package joins

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/format/textio"
	"fletch/local"
	"fletch/report"
)

type (
	edge struct {
		From, To int64
		Padding  string
	}
	// hops are two edges, of which the first leaves a node.
	hops struct {
		Node          int64
		First, Second edge
	}
)

// storeEdges writes n edges, from each node to the next one.
func storeEdges(t *testing.T, n int64) (dir string) {
	t.Helper()
	job, dir := engine.NewJob("edges"), t.TempDir()+"/edges"
	parquetio.Write(engine.Map(engine.Range(job, 0, n), func(i int64) edge { return edge{From: i, To: i + 1} }), dir)
	run(t, job, local.Config{})
	return dir
}

func run(t *testing.T, job *engine.Job, config local.Config) report.Job {
	t.Helper()
	done, err := local.Run(t.Context(), job, config)
	if err != nil {
		t.Fatal(err)
	}
	return done
}

func twoHops(nodes engine.Dataset[int64], first, second engine.Dataset[edge]) engine.Dataset[hops] {
	return engine.JoinAll(func(h *hops) []engine.Input {
		return []engine.Input{
			engine.In(&h.Node, nodes),
			engine.In(&h.First, first, engine.Equal(&h.First.From, &h.Node)),
			engine.In(&h.Second, second, engine.Equal(&h.Second.From, &h.First.To)),
		}
	})
}

func shuffledBytes(j report.Job) (bytes int64) {
	for _, s := range j.Stages {
		bytes += s.Metrics.ShuffleBytes
	}
	return bytes
}

// A table that is read once and joined twice is not shuffled for both joins, unless a function would have to run twice.
func TestScanIsRepeated(t *testing.T) {
	const n = 300_000
	dir := storeEdges(t, n)
	pairs := func(nodes engine.Dataset[int64], first, second engine.Dataset[edge]) engine.Dataset[hops] {
		left := engine.JoinOn(first, nodes,
			func(e *edge, node *int64) engine.Match { return engine.Equal(&e.From, node) },
			func(e edge, node int64) hops { return hops{Node: node, First: e} })
		return engine.JoinOn(left, second,
			func(h *hops, e *edge) engine.Match { return engine.Equal(&h.First.To, &e.From) },
			func(h hops, e edge) hops { return hops{h.Node, h.First, e} })
	}
	for name, join := range map[string]func(engine.Dataset[int64], engine.Dataset[edge], engine.Dataset[edge]) engine.Dataset[hops]{
		"JoinOn": pairs, "JoinAll": twoHops,
	} {
		shuffled := map[bool]int64{}
		for _, plain := range []bool{true, false} {
			var calls atomic.Int64
			job := engine.NewJob("hops")
			edges, nodes := parquetio.Read[edge](job, dir), engine.Filter(engine.Range(job, 0, 10), func(int64) bool { return true })
			if !plain {
				edges = engine.Map(edges, func(e edge) edge { calls.Add(1); return e })
			}
			parquetio.Write(join(nodes, edges, edges), t.TempDir()+"/out")
			done := run(t, job, local.Config{})
			if shuffled[plain] = shuffledBytes(done); done.Outputs[0].Rows != 10 || !plain && calls.Load() != n {
				t.Errorf("%s, plain: %t: %d rows after %d calls", name, plain, done.Outputs[0].Rows, calls.Load())
			}
		}
		if shuffled[true] > shuffled[false]*2/3 {
			t.Errorf("%s shuffles %d bytes of a plain scan, and %d after a function", name, shuffled[true], shuffled[false])
		}
	}
}

// padded returns n edges of 1 KiB. All but one in ten leave the node 0.
func padded(job *engine.Job, n int64) engine.Dataset[edge] {
	padding := strings.Repeat("p", 1<<10)
	return engine.Map(engine.Range(job, 0, n), func(i int64) edge {
		if i%10 > 0 {
			return edge{0, -1, padding}
		}
		return edge{i, i, padding}
	})
}

// Both large inputs exceed the limit of a lookup. Without stripes, one task would read the 90 MB of the hot key.
func TestHotKeyIsShared(t *testing.T) {
	const n = 100_000
	job := engine.NewJob("hot")
	unique := engine.Map(padded(job, n/4), func(e edge) edge { return edge{e.From, e.From, e.Padding} })
	unique = engine.Filter(unique, func(e edge) bool { return e.From > 0 })
	once := engine.Union(unique, engine.FromSlice(job, []edge{{}}), engine.Map(padded(job, n/4), func(e edge) edge { return edge{-2, -2, e.Padding} }))
	all := twoHops(engine.Range(job, -2, n), once, padded(job, n))
	parquetio.Write(engine.Count(engine.Map(all, func(h hops) bool { return h.Node == 0 })), t.TempDir()+"/out")
	journal := t.TempDir() + "/journal"
	done := run(t, job, local.Config{Parallelism: 8, Journal: journal})
	if want := int64(n*9/10 + n/40); done.Joins[0].Rows != want {
		t.Errorf("%d rows, want %d", done.Joins[0].Rows, want)
	}
	if text, err := os.ReadFile(journal); err != nil || !bytes.Contains(text, []byte(`"stripes":`)) {
		t.Errorf("no stage has stripes: %v\n%+v", err, done.Stages)
	}
}

// The parts of an output that follows a join at once must not depend on the slots, so its filters must not either.
func TestPartsDoNotDependOnTheSlots(t *testing.T) {
	dir := storeEdges(t, 1_000_000)
	var first []int64
	for _, slots := range []int{1, 2, 64} {
		job, out := engine.NewJob("hops"), t.TempDir()+"/out"
		nodes := engine.Filter(engine.Range(job, 0, 1_000_000), func(n int64) bool { return n%8 > 0 })
		edges := parquetio.Read[edge](job, dir)
		textio.Write(engine.Map(twoHops(nodes, edges, edges), func(hops) string { return "" }), out)
		run(t, job, local.Config{Parallelism: slots})
		parts, _ := filepath.Glob(out + "/part-*")
		var sizes []int64
		for _, part := range parts {
			info, err := os.Stat(part)
			if err != nil {
				t.Fatal(err)
			}
			sizes = append(sizes, info.Size())
		}
		if first == nil {
			first = sizes
		}
		if len(sizes) == 0 || !slices.Equal(sizes, first) {
			t.Errorf("with %d slots the parts have %v rows, with one %v", slots, sizes, first)
		}
	}
}

func TestResumeAfterJoin(t *testing.T) {
	dir, out := storeEdges(t, 100_000), t.TempDir()+"/out"
	var calls atomic.Int64
	errBug := errors.New("a bug")
	try := func(failure error, config local.Config) (report.Job, error) {
		job, err := engine.Declare(func([]string) (*engine.Job, error) {
			job := engine.NewJob("hops")
			nodes := engine.Filter(engine.Range(job, 0, 1000), func(int64) bool { return calls.Add(1) > 0 })
			joined := twoHops(nodes, parquetio.Read[edge](job, dir), parquetio.Read[edge](job, dir))
			parquetio.Write(engine.Process(engine.Checkpoint(joined, "joined", "1"), func(_ *engine.Task, h hops, emit func(hops)) error {
				emit(h)
				return failure
			}), out)
			return job, nil
		}, nil)
		if err != nil {
			t.Fatal(err)
		}
		return local.Run(t.Context(), job, config)
	}
	if _, err := try(errBug, local.Config{}); !errors.Is(err, errBug) {
		t.Fatal(err)
	}
	done, err := try(nil, local.Config{Resume: true, Parallelism: 7})
	if err != nil || done.Outputs[0].Rows != 1000 || calls.Load() != 1000 {
		t.Errorf("the outputs %+v after %d calls, want 1000 rows and calls: %v", done.Outputs, calls.Load(), err)
	}
}
