package engine

import (
	"regexp"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"
)

// submissions has the times that DeclareAt was given, while it runs. A job's function can't pass its time to NewJob, and other goroutines of the
// process may make unrelated jobs, so NewJob looks the time up by its goroutine.
var submissions struct {
	byGoroutine sync.Map // time.Time by ID
	count       atomic.Int64
}

// anyGoroutine is the ID whose time applies to all goroutines that have none.
const anyGoroutine = "any"

// setSubmission sets the time of the jobs that a goroutine and its children make, until unset is called.
func setSubmission(goroutine string, at time.Time) (unset func()) {
	submissions.count.Add(1)
	submissions.byGoroutine.Store(goroutine, at)
	return func() {
		submissions.byGoroutine.Delete(goroutine)
		submissions.count.Add(-1)
	}
}

// submission returns when the job that the calling goroutine is making was submitted.
func submission() time.Time {
	if submissions.count.Load() > 0 {
		self, parent := goroutineIDs()
		for _, id := range []string{self, parent, anyGoroutine} {
			if at, ok := submissions.byGoroutine.Load(id); ok {
				return at.(time.Time)
			}
		}
	}
	return time.Now().Round(0).UTC()
}

// goroutineIDs returns the IDs of the calling goroutine, and of the one that started it, if any. Go shows them only in stack traces.
func goroutineIDs() (self, parent string) {
	var ids [2]string
	for i, match := range regexp.MustCompile(`(?m)(?:^|^created by .* in )goroutine (\d+)`).FindAllSubmatch(debug.Stack(), len(ids)) {
		ids[i] = string(match[1])
	}
	return ids[0], ids[1]
}
