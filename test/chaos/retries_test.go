//go:build integration

package chaos

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"fletch/internal/base/diag/failpoint"
	"fletch/test/harness"
	"fletch/test/servers"
)

// TestRetries interrupts each kind of pipeline at each step of its run, adds input, and repeats the command. Each record must then be in each
// output exactly once, and nothing may be left.
func TestRetries(t *testing.T) { t.Run("retries", retryStorms) }

// retry is one case: a pipeline, and what happens to its first try.
type retry struct {
	pipeline
	step
	accident
}

// pipeline is a command of the job in testdata/jobs/retried.
type pipeline struct {
	source, middle string
	outputs        []string // directory, store or table
	named          bool
}

// step is a passage of a failpoint.
type step struct {
	point   failpoint.Point
	passage int
	decided bool // the run has decided to commit by then
}

func (c retry) String() string {
	name := map[bool]string{true: "named", false: "unnamed"}[c.named]
	return fmt.Sprintf("%s,%s,%s,%s,%s-%d,%s", c.source, name, c.middle, strings.Join(c.outputs, "-"), c.point, c.passage, c.name)
}

func pipelines() (all []pipeline) {
	kinds := []string{"directory", "store", "table"}
	var outputs [][]string
	for _, first := range kinds {
		outputs = append(outputs, []string{first})
		for _, second := range kinds {
			outputs = append(outputs, []string{first, second})
		}
	}
	for _, p := range []pipeline{{source: "files", named: true}, {source: "new", named: true}, {source: "new"}, {source: "table", named: true}} {
		for _, p.middle = range []string{"none", "join", "call", "checkpoint"} {
			for _, p.outputs = range outputs {
				all = append(all, p)
			}
		}
	}
	return all
}

func (p pipeline) steps() []step {
	all := []step{
		{failpoint.RunClaimed, 1, false},
		{failpoint.RunBegun, 1, false},
		{failpoint.ExecutorWorking, 1, false},
		{failpoint.RunDeciding, 1, false},
		{failpoint.RunDecided, 1, true},
	}
	if slices.Contains(p.outputs, "store") {
		all = append(all, step{failpoint.OutputCompleting, 1, true})
	}
	directories := 0
	for i, kind := range p.outputs {
		if kind != "table" {
			directories++
			all = append(all, step{failpoint.OutputLinked, directories, true})
		}
		all = append(all, step{failpoint.SinkCommitted, i + 1, true})
	}
	all = append(all, step{failpoint.RunEnding, 1, true}, step{failpoint.RunCleaned, 1, true})
	if p.takesTurns() || p.middle == "checkpoint" {
		return all
	}
	// It keeps no record of its runs, and a cluster has nothing to clean up after it.
	return slices.DeleteFunc(all, func(s step) bool { return s.point != failpoint.RunBegun && strings.HasPrefix(string(s.point), "run.") })
}

// takesTurns reports whether a run waits for another one. Otherwise one of the two fails.
func (p pipeline) takesTurns() bool {
	return p.named || len(p.outputs) > 1 || p.outputs[0] == "table" || p.middle == "join"
}

// retries returns all cases in a random order. Each pipeline is killed at each step in one process, and meets one of the other accidents of a
// process and one of a cluster there.
func retries(random *rand.Rand) (all []retry) {
	for _, p := range pipelines() {
		for _, s := range p.steps() {
			all = append(all, retry{p, s, killedProcess},
				retry{p, s, processAccidents[random.IntN(len(processAccidents))]}, retry{p, s, clusterAccidents[random.IntN(len(clusterAccidents))]})
		}
	}
	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	var first, rest []retry // a short sample has each accident
	seen := map[string]int{}
	for _, c := range all {
		if seen[c.name]++; seen[c.name] <= 2 {
			first = append(first, c)
		} else {
			rest = append(rest, c)
		}
	}
	return append(first, rest...)
}

// lanes is how many cases run at once. They mostly wait, for leases and for processes.
const lanes = 3

func retryStorms(t *testing.T) {
	all := retries(rand.New(rand.NewPCG(*seed, 0)))
	s := storm{name: "retries", short: 40, long: len(all)}
	cases := all[:min(s.jobs(), len(all))]
	program, plugin, db := buildJob(t, retriedJob), fletch.Plugin(t, retriedJob), servers.Postgres(t)
	var (
		running sync.WaitGroup
		next    atomic.Int64
		mu      sync.Mutex
		ends    = map[string]int{}
	)
	defer func() {
		running.Wait()
		for _, end := range slices.Sorted(maps.Keys(ends)) {
			t.Logf("%5d %s", ends[end], end)
		}
	}()
	for i := range lanes {
		l := newLane(t, db, fmt.Sprint("lane", i), program)
		l.plugin, l.cluster = plugin, fletch.Cluster(t, harness.Size{
			Masters: 1, Workers: 2, Memory: "512MiB", Slots: 2, Failpoints: true,
			Environment: append([]string{"FLETCH_LOST_AFTER=" + harness.Timeout.String(), "FLETCH_UNCONFINED_SECRETS=true"}, l.store.Environment...),
		})
		running.Go(func() {
			for n := int(next.Add(1)) - 1; n < len(cases); n = int(next.Add(1)) - 1 {
				t.Run(cases[n].String(), func(t *testing.T) {
					r := l.begin(t, cases[n].pipeline)
					defer func() {
						mu.Lock()
						defer mu.Unlock()
						ends[fmt.Sprintf("%s: %s, failed repetitions: %d", cases[n].name, map[bool]string{true: "FAILED", false: "passed"}[t.Failed()], r.failures)]++
					}()
					r.storm(cases[n], n%2 == 0)
				})
			}
		})
	}
}

// storm goes through a case. If the outputs exist, an earlier run has made them: adding to an output is another protocol than creating it.
func (r *trial) storm(c retry, exist bool) {
	if exist {
		r.arrive()
		r.succeed(r.process("sunday"))
		if r.source != "new" {
			r.removeInput()
		}
	}
	r.arrive()
	original := r.records
	again := c.strike(r, c.step)
	r.repeat(again, "monday")

	switch {
	case !r.named:
		r.expect(r.records)
	case r.source == "table" && !c.decided: // a table is read again, unless the first try goes on or has left a checkpoint
		r.expect(original, r.records)
	case r.source == "files" && !c.decided && !c.isSurvived(): // no later run would read the late files of a load
		r.expect(r.records)
	default:
		r.expect(original)
	}
	r.nothingLeft()
	r.unchanged("a run that has succeeded", func() { r.succeed(again("monday")) })
	if r.named && r.source == "new" {
		r.succeed(again("tuesday"))
		r.expect(r.records)
	}
	r.nothingLeft()
}
