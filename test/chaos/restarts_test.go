//go:build integration

package chaos

import (
	"syscall"

	"fletch/test/harness"
)

// restarts ends and restarts each worker normally, one after the other, while a task waits. No task may fail because of that, and no
// finished task may run again. A worker's executors get the signal, too, as systemd sends it to them unless KillMode says otherwise.
func (j *job) restarts() {
	j.t.Helper()
	j.figures.once = true
	stage := 1 + int(j.seed%2)
	m := moment{stage, j.random.IntN(keys[stage])}
	j.begin(m)
	j.next()
	for _, w := range j.Workers {
		fletch.SignalExecutors(j.t, syscall.SIGTERM, w)
		harness.Must(j.t, syscall.Kill(w.PID, syscall.SIGTERM))
		fletch.Gone(j.t, w.PID)
		harness.Must(j.t, j.Up())
		j.figures.faults["workers started again"]++
	}
	j.pass(m)
}
