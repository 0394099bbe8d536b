package local_test

import (
	"errors"
	"maps"
	"testing"

	"fletch/engine"
	"fletch/local"
	"fletch/report"
)

// counting counts the numbers from 0 to 99, and fails at one of them.
func counting(bad int64) engine.Dataset[int64] {
	numbers := engine.Range(engine.NewJob("counts"), 0, 100)
	return engine.Process(numbers, func(t *engine.Task, n int64, emit func(int64)) error {
		t.Add("seen", 1)
		if n == bad {
			t.Add("bad", 1)
			return errors.New("a bad number")
		}
		emit(n)
		return nil
	})
}

func TestCollectReport(t *testing.T) {
	for name, test := range map[string]struct {
		bad       int64
		maxFailed int
		state     report.State
		records   int
		counters  map[string]int64
	}{
		"success": {bad: -1, state: report.Succeeded, records: 100, counters: map[string]int64{"seen": 100}},
		"failure": {bad: 7, state: report.Failed, counters: map[string]int64{"seen": 8, "bad": 1}},
		"a task that starts over": {
			bad: 7, maxFailed: 1, state: report.Succeeded, records: 99, counters: map[string]int64{"seen": 99},
		},
	} {
		t.Run(name, func(t *testing.T) {
			config := local.Config{MaxFailedRecords: test.maxFailed}
			records, job, err := local.CollectReport(t.Context(), counting(test.bad), config)
			if job.State != test.state || (err != nil) != (test.state == report.Failed) || len(records) != test.records {
				t.Errorf("the job has %s with %d records: %v", job.State, len(records), err)
			}
			if !maps.Equal(job.Counters, test.counters) || len(job.Outputs) > 0 {
				t.Errorf("the counters are %v, want %v; the outputs are %v", job.Counters, test.counters, job.Outputs)
			}
		})
	}
}

// TestCountersOfSearch fails a job in the search for its bad records, which passes records to the function again.
func TestCountersOfSearch(t *testing.T) {
	numbers := engine.Range(engine.NewJob("counts"), 0, 100)
	even := engine.Process(numbers, func(t *engine.Task, n int64, _ func(int64)) error {
		t.Add("seen", 1)
		if n%2 == 1 {
			return errors.New("an odd number")
		}
		return nil
	})
	_, job, err := local.CollectReport(t.Context(), even, local.Config{MaxFailedRecords: 5})
	if err == nil || job.Counters["seen"] != 2 {
		t.Errorf("the counters are %v, want those up to the first failure: %v", job.Counters, err)
	}
}

// TestCountersOfRounds fails a loop in its third round.
func TestCountersOfRounds(t *testing.T) {
	type dataset = engine.Dataset[int64]
	start := engine.FromSlice(engine.NewJob("counts"), []int64{1})
	end, _ := engine.Iterate(start, 5, func(in dataset) (dataset, engine.Dataset[bool]) {
		next := engine.Process(in, func(t *engine.Task, round int64, emit func(int64)) error {
			t.Add("rounds", 1)
			if round == 3 {
				return errors.New("the third round")
			}
			emit(round + 1)
			return nil
		})
		return next, engine.Map(next, func(int64) bool { return false })
	})
	_, job, err := local.CollectReport(t.Context(), end, local.Config{})
	if err == nil || job.Counters["rounds"] != 3 {
		t.Errorf("the counters are %v, want 3 rounds: %v", job.Counters, err)
	}
}
