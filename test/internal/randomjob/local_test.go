package randomjob_test

import (
	"flag"
	"fmt"
	"testing"

	"go.uber.org/goleak"

	"fletch/local"
	"fletch/test/internal/randomjob"
	"fletch/test/seed"
)

var (
	jobs      = flag.Int("jobs", 20, "how many random jobs to run; a fifth as many are too large for the memory")
	habitList = flag.String("habits", randomjob.AllHabits, "what the functions do; fewer habits narrow a failure down")
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func habits(t *testing.T) randomjob.Habits {
	t.Helper()
	h, err := randomjob.ParseHabits(*habitList)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// alone returns a small job with one step.
func alone(step string, h randomjob.Habits) randomjob.Job {
	return randomjob.Job{Habits: h, Rows: 600, TextBytes: 16, Steps: []string{step}}
}

// TestEachStep runs each step alone, so that a failure names the operator, and before a shuffle that holds its results.
func TestEachStep(t *testing.T) {
	for _, step := range randomjob.Steps() {
		t.Run(step, func(t *testing.T) {
			job := alone(step, habits(t))
			run(t, job, local.Config{Parallelism: 1})
			job.Steps = append(job.Steps, "Repartition")
			run(t, job, local.Config{Partitions: 3})
		})
	}
}

// TestModel checks the model and the steps, without relying on the engine's copies: functions with habits give the
// model the rows that pure functions give the engine. It also checks that the model notices other rows.
func TestModel(t *testing.T) {
	for _, step := range randomjob.Steps() {
		dir := t.TempDir()
		if _, err := local.Run(t.Context(), alone(step, randomjob.Habits{}).Declare(dir), local.Config{}); err != nil {
			t.Fatalf("%s: %v", step, err)
		}
		if err := alone(step, randomjob.Habits{Change: true, Reuse: true, Random: true}).Check(dir); err != nil {
			t.Errorf("%s: %v", step, err)
		}
		if alone(step, randomjob.Habits{Zones: true}).Check(dir) == nil {
			t.Errorf("%s: the model accepts times in other zones", step)
		}
	}
}

func TestRandomJobs(t *testing.T) {
	eachJob(t, *jobs, randomjob.Steps(), func(t *testing.T, job randomjob.Job) {
		run(t, job, local.Config{}, local.Config{MemoryBytes: 64 << 20, Partitions: 3})
	})
}

// TestRandomJobsInLittleMemory has 40 MB of records, which is more than the tasks and the blocks get of 64 MiB.
func TestRandomJobsInLittleMemory(t *testing.T) {
	holding := []string{ // the steps whose operators hold the most
		"SortBy", "JoinOn", "GroupSorted", "SaltedReduce", "CoGroup", "Summarize", "JoinAll", "RandomIDs",
		"RandomReducers", "RandomLookup", "RandomPartitions", "RandomCollect",
	}
	eachJob(t, *jobs/5, holding, func(t *testing.T, job randomjob.Job) {
		job.Rows = 10_000
		job.TextBytes = 4000
		if spilled := run(t, job, local.Config{MemoryBytes: 64 << 20, Partitions: 1}); spilled < 20<<20 {
			t.Errorf("%v has spilled only %d bytes", job, spilled)
		}
	})
}

// TestDeferredValues has so many records for each task that combiners don't fold most of them.
func TestDeferredValues(t *testing.T) {
	for _, step := range []string{"SaltedReduce", "RandomCollect"} {
		job := alone(step, habits(t))
		job.Rows = 30_000
		run(t, job, local.Config{Parallelism: 2})
	}
}

// eachJob runs a subtest for each of n jobs. Consecutive seeds take turns at the steps.
func eachJob(t *testing.T, n int, steps []string, test func(*testing.T, randomjob.Job)) {
	first := seed.Get(t)
	for s := first; s < first+uint64(seed.Cases(n)); s++ {
		t.Run(fmt.Sprintf("%s=%d", seed.Variable, s), func(t *testing.T) {
			test(t, randomjob.New(s, steps[s%uint64(len(steps))], habits(t)))
		})
	}
}

// run declares a job once, and runs and checks it with each configuration. It returns the bytes that were spilled.
func run(t *testing.T, job randomjob.Job, configs ...local.Config) (spilled int64) {
	t.Helper()
	dir := t.TempDir()
	declared := job.Declare(dir)
	for i, config := range configs {
		config.Overwrite = true
		report, err := local.Run(t.Context(), declared, config)
		if err == nil {
			err = job.Check(dir)
		}
		if err != nil {
			t.Fatalf("%v, configuration %d: %v", job, i, err)
		}
		for _, stage := range report.Stages {
			spilled += stage.Metrics.SpilledBytes
		}
	}
	return spilled
}
