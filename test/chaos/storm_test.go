//go:build integration

package chaos

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"fletch/client"
	"fletch/test/harness"
)

// storm is one kind of fault. A number of jobs is exposed to it, one after the other: few in go test and many in make soak.
type storm struct {
	name        string
	short, long int
	strike      func(*job) // begins the job, and causes the faults
}

var storms = []storm{
	{"kills", 1, 200, (*job).kills},
	{"failpoints", 3, 20, (*job).failpoints},
	{"failover", 1, 50, (*job).failover},
	{"fencing", 1, 50, (*job).fencing},
	{"slow", 1, 10, (*job).slow},
	{"restarts", 1, 20, (*job).restarts},
}

// ownField has the variables of the storms in which no task may run twice, however long a busy machine takes to start or reconnect a worker.
var ownField = map[string][]string{
	"failover": {"FLETCH_LOST_AFTER=" + harness.Timeout.String()}, // it times elections with the default timeout
	"restarts": harness.Patient,                                   // only the leader knows that a worker restarts
}

func (s *storm) jobs() int {
	switch {
	case *jobs > 0:
		return *jobs
	case *scale > 0:
		return max(1, int(float64(s.long)**scale))
	}
	return s.short
}

// field is where storms take place: a cluster, and the output of a quiet run.
type field struct {
	*harness.Cluster
	client *client.Client
	plugin string
	submit []string // the arguments of submit, without the moments and the output
	dir    string   // for outputs
	quiet  string   // the output that all jobs must have
	// sliced says that a task of the first stage has several keys.
	sliced bool
}

// newField starts a cluster whose workers share that much memory, with more variables for its processes.
func newField(t *testing.T, memory string, environment ...string) *field {
	t.Helper()
	f := &field{plugin: fletch.Plugin(t, "testdata/jobs/storm"), dir: t.TempDir()}
	f.submit = []string{"--partitions", partitions, f.plugin}
	// There are slots for waiting tasks and for others.
	f.Cluster = fletch.Cluster(t, harness.Size{Masters: 3, Workers: 4, Memory: memory, Slots: 4, Failpoints: true, Environment: environment})
	var err error
	f.client, err = client.New(client.Config{Masters: strings.Split(f.Addresses(), ","), Timeout: harness.Timeout})
	harness.Must(t, err)
	t.Cleanup(func() { harness.Must(t, f.client.Close()) })
	f.quiet = filepath.Join(f.dir, "quiet")
	return f
}

// TestStorms runs each storm as a subtest.
func TestStorms(t *testing.T) {
	f := newField(t, "512MiB")
	all := []*figures{f.peace(t)}
	for _, s := range storms {
		all = append(all, f.expose(t, s))
	}
	t.Logf("%s", table(all))
}

// expose exposes a storm's number of jobs to it.
func (f *field) expose(t *testing.T, s storm) *figures {
	g := &figures{storm: s.name, faults: map[string]int{}}
	t.Run(s.name, func(t *testing.T) {
		if environment := ownField[s.name]; environment != nil {
			quiet := f.quiet
			f = newField(t, "512MiB", environment...)
			f.quiet = quiet
		}
		for i := range s.jobs() {
			f.run(t, s, *seed+uint64(i), g)
		}
		g.check(t)
	})
	return g
}

// peace runs a job without faults.
func (f *field) peace(t *testing.T) *figures {
	began := time.Now()
	f.Run(t, 0, "submit", "--quiet", "--partitions", partitions, f.plugin, "--output", f.quiet)
	return &figures{storm: "none", took: []time.Duration{time.Since(began)}}
}

// run exposes a job to a storm. Its output must be right, and nothing may be left.
func (f *field) run(t *testing.T, s storm, seed uint64, g *figures) {
	t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
		j := &job{field: f, t: t, figures: g, seed: seed, random: rand.New(rand.NewPCG(seed, 0)), dir: filepath.Join(f.dir, fmt.Sprint(s.name, "-", seed))}
		t.Cleanup(func() {
			if t.Failed() {
				g.failed = append(g.failed, seed)
				t.Logf("to run it again: make soak RUN=%s SEED=%d JOBS=1", s.name, seed)
				if r, err := j.Execute("job", "status", j.id); err == nil && r.Code == 0 {
					t.Log(r.Stdout)
				}
				j.abandon()
			}
		})
		harness.Must(t, j.Disarm())
		began := time.Now()
		s.strike(j)
		j.finish()
		g.took = append(g.took, time.Since(began))
		j.nothingLeft()
	})
}
