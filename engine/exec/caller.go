package exec

import (
	"runtime"
	"slices"
	"strings"
)

// InRun reports whether the calling goroutine is within Program.Run, and so may suspend its task's coroutine.
func InRun() bool { return calledBy("fletch/engine/exec.Program.Run") }

// InTask is like InRun, but is also true within Program.Guard, and in the calls of a ParallelMap.
func InTask() bool {
	return calledBy("fletch/engine/exec.Program.") || calledBy("fletch/engine/exec.(*parallelMap).runAside")
}

// OnCoroutine reports whether the calling goroutine is that of a coroutine, and not one that the job's code has started.
func OnCoroutine() bool { return calledBy("fletch/engine/coro.(*Coroutine).body") }

// calledBy reports whether the name of a function on the stack has a prefix. Nothing else tells a task's goroutine from
// one that the job's code has started: see docs/internals/tricks.md. It returns false if the stack is too deep.
func calledBy(prefix string) bool {
	var callers [1000]uintptr
	// From the outermost frame, because looking up the generic functions further in is slow.
	for _, pc := range slices.Backward(callers[:runtime.Callers(2, callers[:])]) {
		if strings.HasPrefix(runtime.FuncForPC(pc-1).Name(), prefix) {
			return true
		}
	}
	return false
}
