package schedule

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"fletch/master/state"
	_ "fletch/test/seed" // seeds rapid
)

// never is later than any retry.
var never = time.Unix(1<<40, 0)

// drawMachine draws some jobs, each with some progress.
func drawMachine(t *rapid.T, now time.Time) *state.Machine {
	m := state.New()
	for i := range rapid.IntRange(0, 4).Draw(t, "jobs") {
		id := string(rune('a' + i))
		if rapid.Bool().Draw(t, "branches") {
			addBranches(t, m, id)
		} else {
			addJob(t, m, id, rapid.IntRange(1, 5).Draw(t, "splits"), 3, 2)
		}
	}
	for range rapid.IntRange(0, 25).Draw(t, "steps") {
		ready := startable(m.Active(), nil, never)
		if len(ready) == 0 {
			break
		}
		task := rapid.SampledFrom(ready).Draw(t, "task")
		id := task.attempt(1, rapid.Uint64Range(1, 1000).Draw(t, "number"))
		if rapid.IntRange(0, 2).Draw(t, "fails") == 0 {
			// An attempt that has failed already is refused; that is fine here.
			worker := rapid.SampledFrom([]string{"", "w0", "w1", "w2"}).Draw(t, "on")
			_, _ = m.Apply(state.Fail{Attempt: id, Worker: worker, Epoch: epochOf(m, worker), Message: "broken", At: now.Add(-time.Duration(rapid.IntRange(0, 900).Draw(t, "ago")) * time.Millisecond)})
		} else if m.Job(id.Job).Fence(id) == nil {
			commit(t, m, id, now)
		}
	}
	return m
}

// ready is a task that could be started.
type ready struct {
	job  *state.Job
	task *state.Task
}

func (r ready) attempt(term, number uint64) state.AttemptID {
	return state.AttemptID{Job: r.job.ID, Stage: r.task.Stage, StageAttempt: r.task.StageAttempt, Task: r.task.Index, Term: term, Number: number}
}

// startable lists the idle tasks that can be started, by looking at every task.
func startable(jobs []*state.Job, running map[string]bool, now time.Time) []ready {
	var all []ready
	for _, j := range jobs {
		for i, s := range j.Stages {
			for task := range s.Tasks() {
				if !task.Committed && j.Runnable(i) && !task.RetryAt.After(now) && !running[taskName(j.ID, i, task.Index)] {
					all = append(all, ready{j, task})
				}
			}
		}
	}
	return all
}

func taskName(job string, stage, index int) string { return fmt.Sprint(job, " ", stage, " ", index) }

// drawWorkers draws workers with current and outdated attempts.
func drawWorkers(t *rapid.T, m *state.Machine) []Worker {
	var workers []Worker
	number := uint64(2000)
	for i := range rapid.IntRange(0, 4).Draw(t, "workers") {
		w := Worker{ID: fmt.Sprint("w", i), Slots: rapid.IntRange(0, 4).Draw(t, "slots")}
		for range rapid.IntRange(0, 4).Draw(t, "running") {
			number++
			id := state.AttemptID{Job: rapid.SampledFrom([]string{"a", "b", "gone"}).Draw(t, "job"), Term: 1, Number: number}
			id.Stage = rapid.IntRange(0, 2).Draw(t, "stage")
			id.Task = rapid.IntRange(0, 4).Draw(t, "index")
			w.Running = append(w.Running, id)
		}
		workers = append(workers, w)
	}
	return workers
}

func TestAssignProperties(t *testing.T) {
	now := time.Unix(1000, 0)
	rapid.Check(t, func(t *rapid.T) {
		m := drawMachine(t, now)
		workers := drawWorkers(t, m)
		args := Args{Now: now, Term: 7, Next: 100}
		d := Assign(m.Active(), workers, args)

		running, perJob := checkStops(t, m, workers, d)
		could := startable(m.Active(), running, now)
		checkStarts(t, m, workers, d, could)
		all := d
		d.Starts = slices.DeleteFunc(slices.Clone(d.Starts), func(s Start) bool { return s.Extra })
		for _, s := range d.Starts {
			running[taskName(s.Attempt.Job, s.Attempt.Stage, s.Attempt.Task)] = true
			perJob[s.Attempt.Job]++
		}
		left := startable(m.Active(), running, now)
		left = slices.DeleteFunc(left, func(r ready) bool { return waitsElsewhere(r.task, workers, d) })
		checkOrder(t, d, left, perJob)
		later := slices.DeleteFunc(startable(m.Active(), running, never), func(r ready) bool {
			return !r.task.RetryAt.After(now) && waitsElsewhere(r.task, workers, d)
		})
		checkFull(t, workers, d, left, later)

		shuffled := rapid.Permutation(workers).Draw(t, "shuffled")
		for i := range shuffled {
			shuffled[i].Running = rapid.Permutation(shuffled[i].Running).Draw(t, "running")
		}
		if retry := Assign(m.Active(), shuffled, args); show(retry) != show(all) {
			t.Fatalf("in another order of workers: %+v instead of %+v", retry, d)
		}
	})
}

// checkStops checks that exactly the fenced attempts are stopped. It returns the running tasks and their number by job.
func checkStops(t *rapid.T, m *state.Machine, workers []Worker, d Decision) (map[string]bool, map[string]int) {
	running, perJob := make(map[string]bool), make(map[string]int)
	want := make(map[state.AttemptID]string)
	for _, w := range workers {
		for _, id := range w.Running {
			if j := m.Job(id.Job); j == nil || j.Status.Ended() || j.Fence(id) != nil {
				want[id] = w.ID
				continue
			}
			running[taskName(id.Job, id.Stage, id.Task)] = true
			perJob[id.Job]++
		}
	}
	have := make(map[state.AttemptID]string)
	for _, s := range d.Stops {
		have[s.Attempt] = s.Worker
	}
	if !maps.Equal(have, want) || len(have) != len(d.Stops) {
		t.Fatalf("stops %v, want %v", d.Stops, want)
	}
	return running, perJob
}

// checkStarts checks that each started task was startable, is started once, fits into the worker's slots, and is
// numbered in order.
func checkStarts(t *rapid.T, m *state.Machine, workers []Worker, d Decision, could []ready) {
	used, extra := make(map[string]int), make(map[string]int)
	for i, s := range d.Starts {
		if s.Extra {
			extra[s.Worker]++
		} else {
			used[s.Worker]++
		}
		at := slices.IndexFunc(could, func(r ready) bool { return r.attempt(7, 100+uint64(i)) == s.Attempt })
		if at < 0 || !reflect.DeepEqual(could[at].task.Task, s.Task) {
			t.Fatalf("start %d is of %s, which can't be started", i, s.Attempt)
		}
		could = slices.Delete(slices.Clone(could), at, at+1)
	}
	checkAvoids(t, workers, d, m)
	for _, w := range workers {
		if filled := len(w.Running) + used[w.ID]; extra[w.ID] > 0 && (filled < w.Slots || filled+extra[w.ID] > JobOvercommit*w.Slots) {
			t.Fatalf("%s starts %d extra attempts with %d of %d slots filled", w.ID, extra[w.ID], filled, w.Slots)
		}
		if used[w.ID] > max(0, w.Slots-len(w.Running)) {
			t.Fatalf("%s starts %d with %d slots, %d running", w.ID, used[w.ID], w.Slots, len(w.Running))
		}
	}
}

// checkAvoids checks that a task goes to a worker that it avoids only if it avoids all workers with slots.
func checkAvoids(t *rapid.T, workers []Worker, d Decision, m *state.Machine) {
	for _, s := range d.Starts {
		task := m.Job(s.Attempt.Job).Stages[s.Task.Stage].Task(s.Task.Index)
		for _, w := range workers {
			if task.Avoids(s.Worker) && !task.Avoids(w.ID) && w.Slots > 0 {
				t.Fatalf("%s goes to %s, where it has failed, while there is %s", s.Attempt, s.Worker, w.ID)
			}
		}
	}
}

// waitsElsewhere reports whether a task avoids all workers with a free slot, but not all workers.
func waitsElsewhere(task *state.Task, workers []Worker, d Decision) bool {
	others := false
	for _, w := range workers {
		free := w.Slots - len(w.Running)
		for _, s := range d.Starts {
			if s.Worker == w.ID {
				free--
			}
		}
		switch {
		case task.Avoids(w.ID):
		case free > 0:
			return false
		default:
			others = others || w.Slots > 0
		}
	}
	return others
}

// checkOrder checks fairness and urgency against the tasks that were not started.
func checkOrder(t *rapid.T, d Decision, left []ready, perJob map[string]int) {
	for _, s := range d.Starts {
		for _, r := range left {
			if r.job.ID != s.Attempt.Job {
				if perJob[s.Attempt.Job]-1 > perJob[r.job.ID] {
					t.Fatalf("%s was started while job %s has fewer running: %v", s.Attempt, r.job.ID, perJob)
				}
				continue
			}
			if cmp.Or(cmp.Compare(r.task.Stage, s.Task.Stage), cmp.Compare(s.Task.Index, r.task.Index)) > 0 {
				t.Fatalf("%s was started before stage %d, task %d", s.Attempt, r.task.Stage, r.task.Index)
			}
		}
	}
}

// checkFull checks that no task could use a free slot, and that Wake is the time of the first waiting task.
func checkFull(t *rapid.T, workers []Worker, d Decision, left, later []ready) {
	free := -len(d.Starts)
	for _, w := range workers {
		free += max(0, w.Slots-len(w.Running))
	}
	if free == 0 {
		return
	}
	if len(left) > 0 {
		t.Fatalf("%d slots are free, and %d tasks could be started", free, len(left))
	}
	var wake time.Time
	for _, r := range later {
		if wake.IsZero() || r.task.RetryAt.Before(wake) {
			wake = r.task.RetryAt
		}
	}
	if !d.Wake.Equal(wake) {
		t.Fatalf("wakes at %s, want %s", d.Wake, wake)
	}
}
