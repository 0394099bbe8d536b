package sim

import (
	"flag"
	"os"
	"testing"

	"fletch/test/seed"
)

var schedules = flag.Int("schedules", 170, "how many schedules to simulate; with 1, its events are printed")

// TestSchedules simulates schedules with consecutive seeds.
func TestSchedules(t *testing.T) {
	first, count := seed.Get(t), seed.Cases(*schedules)
	var stats Stats
	for i := range uint64(count) {
		config := Config{Seed: first + i}
		if *schedules == 1 {
			config.Print = os.Stdout
		}
		r := Run(config)
		if *schedules == 1 {
			t.Logf("%d steps, %v simulated, trace %016x", r.Steps, r.Time, r.Hash)
		}
		if r.Err != nil {
			t.Fatalf("%v\n%s\nto see only this schedule: %s=%d go test ./test/sim -run TestSchedules -v -schedules 1", r.Err, r.Tail, seed.Variable, config.Seed)
		}
		stats.Add(r.Stats)
	}
	t.Logf("%d schedules from seed %d on: %+v", count, first, stats)
	if count >= 100 && min(stats.Moves, stats.Refusals, stats.Redirects, stats.Extra, stats.Needs, stats.Releases, stats.Withdrawn, stats.Stripes) == 0 {
		t.Error("no schedule has had a handover, a receiver that leaves, a redirected reader, an extra attempt, one with needs, a released plan, or a withdrawn commit")
	}
	if count >= 100 && stats.Changes == 0 {
		t.Error("in no schedule has a task given other records when it ran again")
	}
}

// TestSameSeed runs schedules twice. The events must be the same, or failures could not be repeated.
func TestSameSeed(t *testing.T) {
	first := seed.Get(t)/largeEvery*largeEvery + 1 // the seeds that follow it make small worlds
	for s := first; s < first+uint64(seed.Cases(30)); s++ {
		a, b := Run(Config{Seed: s}), Run(Config{Seed: s})
		if a.Hash != b.Hash || a.Steps != b.Steps {
			t.Errorf("seed %d: trace %016x of %d steps, then %016x of %d", s, a.Hash, a.Steps, b.Hash, b.Steps)
		}
	}
}

// TestRareSchedules repeats schedules that only long runs have found. A change of the simulator may give their seeds another meaning.
func TestRareSchedules(t *testing.T) {
	for s, what := range map[uint64]string{
		21906: "one task calls for more than five minutes",
		23418: "a task reports that it is cut off, and its loop goes back because of that",
		33888: "a stage restarts that has read only intact pieces of an order-dependent one",
	} {
		if r := Run(Config{Seed: s}); r.Err != nil {
			t.Errorf("%s: %v\n%s", what, r.Err, r.Tail)
		}
	}
}
