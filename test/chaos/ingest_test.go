//go:build integration

package chaos

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sync"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/internal/base/diag/failpoint"
	"fletch/local"
	"fletch/test/gobuild"
	"fletch/test/harness"
)

// TestIngest runs a job that reads only new files again and again, while files arrive and consumed ones are deleted. Two local processes run
// at once, some beside a job of a cluster, and all of them are killed at random moments. Each record must arrive exactly once.
func TestIngest(t *testing.T) { t.Run("ingest", ingestStorms) }

func ingestStorms(t *testing.T) {
	const pkg = "../../examples/ingest"
	program := filepath.Join(t.TempDir(), "ingest")
	harness.Must(t, gobuild.Program(".", pkg, program))
	plugin := fletch.Plugin(t, pkg)
	c := fletch.Cluster(t, harness.Size{Masters: 3, Workers: 2, Memory: "512MiB", Slots: 2, Failpoints: true})
	s := storm{name: "ingest", short: 1, long: 30}
	for i := range uint64(s.jobs()) {
		t.Run(fmt.Sprintf("seed=%d", *seed+i), func(t *testing.T) {
			g := &ingestion{Cluster: c, t: t, program: program, plugin: plugin, dir: t.TempDir(), random: rand.New(rand.NewPCG(*seed+i, 0)), ends: map[string]int{}}
			g.storm()
		})
	}
}

// ingestion is the state of one such storm.
type ingestion struct {
	*harness.Cluster
	t               *testing.T
	program, plugin string
	dir             string // has the input and the output
	random          *rand.Rand
	files           []string       // each has eventsPerFile events, whose IDs continue those of the one before
	ends            map[string]int // how many runs have ended in which way
}

const eventsPerFile = 30

// ingestPoints are passed by every job of the cluster that has something to publish.
var ingestPoints = []failpoint.Point{
	failpoint.MasterPlanning, failpoint.ExecutorCommitted, failpoint.MasterPublishing, failpoint.OutputLinked, failpoint.MasterPublished,
}

func (g *ingestion) storm() {
	harness.Must(g.t, os.Mkdir(filepath.Join(g.dir, "in"), 0o777))
	for _, i := range g.random.Perm(len(ingestPoints)) {
		for range 12 {
			g.race()
		}
		g.arrive()
		fired := g.Arm(g.t, ingestPoints[i], killNow)
		id := g.Detach(g.t, g.submission()...)
		fired()
		harness.Must(g.t, g.Up())
		g.race() // while the cluster recovers
		r, err := g.Execute("job", "wait", "--quiet", id)
		harness.Must(g.t, err)
		g.note("cluster", r.Code, r.Stderr)
		harness.Must(g.t, g.Disarm())

		// This job may begin before, between or after the local ones.
		g.arrive()
		var submitting sync.WaitGroup
		submitting.Go(func() { r, err = g.Execute(append([]string{"submit", "--quiet"}, g.submission()...)...) })
		g.race()
		victims := g.Processes()
		fletch.Kill(g.t, victims[g.random.IntN(len(victims))].PID)
		harness.Must(g.t, g.Up())
		submitting.Wait()
		harness.Must(g.t, err)
		g.note("cluster", r.Code, r.Stderr)
		g.check()
	}
	g.arrive()
	harness.Await(g.t, func() error { // a failed job of the cluster has the output until it is cleaned up
		if code, text := g.local(harness.Timeout); code != 0 {
			return fmt.Errorf("a quiet run ends with %d: %s", code, text)
		}
		return nil
	})
	// These jobs have no tasks, so the executor that has listed the files also performs the other steps.
	harness.Must(g.t, os.WriteFile(g.files[len(g.files)-1], []byte("changed\n"), 0o666))
	g.Run(g.t, 0, append([]string{"submit", "--adopt"}, g.submission()...)...)
	g.Run(g.t, 0, append([]string{"submit"}, g.submission()...)...)
	if arrived := g.check(); arrived != len(g.files) {
		g.t.Errorf("%d of %d files have arrived", arrived, len(g.files))
	}
	if left, err := filepath.Glob(filepath.Join(g.dir, ".out*")); err != nil || len(left) > 0 {
		g.t.Errorf("left beside the output: %q, %v", left, err)
	}
	g.t.Logf("%d files; runs: %v", len(g.files), g.ends)
}

func (g *ingestion) submission() []string {
	return []string{g.plugin, "--input", filepath.Join(g.dir, "in"), "--output", filepath.Join(g.dir, "out")}
}

// arrive adds a file with any name and any time.
func (g *ingestion) arrive() {
	var text bytes.Buffer
	for i := range eventsPerFile {
		fmt.Fprintf(&text, `{"id": %d, "time": "2026-05-0%dT12:00:00Z", "message": "m"}`+"\n", len(g.files)*eventsPerFile+i, 1+g.random.IntN(3))
	}
	partial, name := filepath.Join(g.dir, "in", ".partial"), filepath.Join(g.dir, "in", fmt.Sprintf("%016x.jsonl", g.random.Uint64()))
	harness.Must(g.t, os.WriteFile(partial, text.Bytes(), 0o666))
	harness.Must(g.t, os.Chtimes(partial, time.Time{}, time.Unix(g.random.Int64N(2e9), 0)))
	harness.Must(g.t, os.Rename(partial, name))
	g.files = append(g.files, name)
}

// race starts two local processes, each after a file has arrived. A process publishes after some milliseconds, or after hundreds on a busy
// machine, so its life is as likely to have any of these orders of magnitude.
func (g *ingestion) race() {
	var runs sync.WaitGroup
	var codes [2]int
	var texts [2]string
	for i := range codes {
		g.arrive()
		life := time.Duration(5 * math.Pow(100, g.random.Float64()) * float64(time.Millisecond))
		runs.Go(func() { codes[i], texts[i] = g.local(life) })
	}
	runs.Wait()
	for i := range codes {
		g.note("local", codes[i], texts[i])
	}
}

// local runs a process that is killed at the end of its life. Its exit code is then -1. It names the files differently than the cluster does.
func (g *ingestion) local(life time.Duration) (code int, text string) {
	ctx, cancel := context.WithTimeout(g.t.Context(), life)
	defer cancel()
	cmd := exec.CommandContext(ctx, g.program, "--input", "in", "--output", "out")
	cmd.Dir, cmd.Env = g.dir, []string{"TMPDIR=" + g.dir, "HOME=" + filepath.Join(g.dir, "home")}
	out, _ := cmd.CombinedOutput()
	return cmd.ProcessState.ExitCode(), string(out)
}

// lost matches the errors of a job that has lost against another one.
var lost = regexp.MustCompile(`has published nothing|of a cluster is writing output`)

func (g *ingestion) note(where string, code int, text string) {
	switch {
	case code == 0:
		g.ends[where+" succeeded"]++
	case code < 0:
		g.ends[where+" killed"]++
	case lost.MatchString(text):
		g.ends[where+" lost"]++
	default:
		g.t.Errorf("a %s run ends with %d: %s", where, code, text)
	}
}

// check returns how many files have arrived in the output, each of them whole and once. It deletes some of these from the input.
func (g *ingestion) check() (arrived int) {
	type event struct {
		ID int `fletch:"id"`
	}
	events, err := local.Collect(g.t.Context(), parquetio.Read[event](engine.NewJob("check"), filepath.Join(g.dir, "out")))
	harness.Must(g.t, err)
	seen, counts := map[int]bool{}, make([]int, len(g.files))
	for _, e := range events {
		if seen[e.ID] {
			g.t.Fatalf("event %d has arrived twice", e.ID)
		}
		seen[e.ID] = true
		counts[e.ID/eventsPerFile]++
	}
	for i, n := range counts {
		if n == 0 {
			continue
		}
		if arrived++; n != eventsPerFile {
			g.t.Fatalf("only %d events of %s have arrived", n, g.files[i])
		}
		if g.random.IntN(4) == 0 {
			harness.Must(g.t, os.RemoveAll(g.files[i]))
		}
	}
	return arrived
}
