package history

import (
	"fmt"
	"maps"
	"slices"

	"github.com/anishathalye/porcupine"

	"fletch/internal/cluster/api"
)

// The calls that clients make.
type action string

const (
	submit action = "submit"
	cancel action = "cancel"
	get    action = "get"
	list   action = "list"
)

// call is a client's question.
type call struct {
	do  action
	job string // empty for list
}

// answer is the result of a call. It is nil if the result is unknown.
type answer struct {
	refused bool           // there is no such job; for cancel: it has already ended
	jobs    map[string]job // one, or all
}

// job is what a client sees of a job, and what the model knows about it.
type job struct {
	ended     string // state; empty while it runs
	completed int    // tasks; a map task whose output nothing reads does not run again; unknown in a list
}

func jobOf(m *api.Job) (j job) {
	if m.GetState() != "waiting" && m.GetState() != "running" {
		j.ended = m.GetState()
	}
	for _, s := range m.GetStages() {
		j.completed += int(s.GetCompleted())
	}
	return j
}

// grows returns what is known of a job after a client has seen it, and whether it can look like that. Between two calls a job may progress
// but not go back.
func (j job) grows(seen job) (job, bool) {
	switch {
	case j.ended != "":
		return j, seen.ended == j.ended
	case seen.ended != "":
		return seen, true
	}
	return seen, seen.completed >= j.completed
}

// model is one master that never fails. Its state is the set of jobs that it knows.
var model = porcupine.Model{
	Init: func() any { return map[string]job{} },
	Equal: func(a, b any) bool {
		return maps.Equal(a.(map[string]job), b.(map[string]job))
	},
	Step: func(state, input, output any) (bool, any) {
		a, known := output.(*answer)
		return step(state.(map[string]job), input.(call), a, known)
	},
	DescribeOperation: func(input, output any) string {
		c := input.(call)
		a, known := output.(*answer)
		switch {
		case !known:
			return fmt.Sprintf("%s %s: ?", c.do, c.job)
		case a.refused:
			return fmt.Sprintf("%s %s: refused", c.do, c.job)
		}
		return fmt.Sprintf("%s %s: %v", c.do, c.job, a.jobs)
	},
	DescribeState: func(state any) string { return fmt.Sprint(state) },
}

// step makes a call on a state. It returns whether the answer is possible, and the new state.
func step(jobs map[string]job, c call, a *answer, known bool) (bool, map[string]job) {
	j, exists := jobs[c.job]
	with := func(j job) map[string]job {
		after := maps.Clone(jobs)
		after[c.job] = j
		return after
	}
	switch c.do {
	case submit:
		if exists {
			return true, jobs
		}
		return true, with(job{})
	case cancel:
		switch {
		case !known && exists && j.ended == "":
			return true, with(job{ended: "cancelled"})
		case !known:
			return true, jobs
		case a.refused && !exists:
			return true, jobs
		case a.refused: // it has already ended, and the next call that sees it learns how
			return j.ended != "cancelled", jobs
		}
		return exists && (j.ended == "" || j.ended == "cancelled"), with(job{ended: "cancelled"})
	case get:
		if a.refused {
			return !exists, jobs
		}
		j, possible := j.grows(a.jobs[c.job])
		return exists && possible, with(j)
	}
	if !slices.Equal(slices.Sorted(maps.Keys(jobs)), slices.Sorted(maps.Keys(a.jobs))) {
		return false, jobs
	}
	after := maps.Clone(jobs)
	for id, seen := range a.jobs {
		seen.completed = jobs[id].completed // unknown in a list
		j, possible := jobs[id].grows(seen)
		if !possible {
			return false, jobs
		}
		after[id] = j
	}
	return true, after
}
