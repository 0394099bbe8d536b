package engine

import (
	"runtime"
	"strings"
	"sync"
	"time"
)

// submissions has the times that DeclareAt was given, by goroutine ID, while it runs. A job's function can't pass its
// time to NewJob, and other goroutines may make unrelated jobs meanwhile: see docs/internals/tricks.md.
var submissions sync.Map

// anyGoroutine is the ID whose time applies to all goroutines that have none.
const anyGoroutine = "any"

// setSubmission sets the time of the jobs that a goroutine and its children make, until unset is called.
func setSubmission(goroutine string, at time.Time) (unset func()) {
	submissions.Store(goroutine, at)
	return func() { submissions.Delete(goroutine) }
}

// submission returns when the job that the calling goroutine is making was submitted.
func submission() time.Time {
	self, parent := goroutineIDs()
	for _, id := range []string{self, parent, anyGoroutine} {
		if at, ok := submissions.Load(id); ok {
			return at.(time.Time)
		}
	}
	return time.Now().Round(0).UTC()
}

// goroutineIDs returns the IDs of the calling goroutine, and of the one that started it, if any. Go shows them only in
// a stack trace:
//
//	goroutine 7 [running]:
//	...
//	created by main.main in goroutine 1
func goroutineIDs() (self, parent string) {
	stack := stackTrace()
	self, _, _ = strings.Cut(strings.TrimPrefix(stack, "goroutine "), " ")
	_, creator, _ := strings.Cut(stack, " in goroutine ")
	parent, _, _ = strings.Cut(creator, "\n")
	return self, parent
}

// stackTrace is debug.Stack, whose first buffer is so small that it walks the stack several times.
func stackTrace() string {
	for size := 8 << 10; ; size *= 2 {
		trace := make([]byte, size)
		if n := runtime.Stack(trace, false); n < size {
			return string(trace[:n])
		}
	}
}
