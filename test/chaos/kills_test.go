//go:build integration

package chaos

import (
	"os"
	"path/filepath"
	"slices"

	"fletch/internal/base/diag/failpoint"
	"fletch/test/harness"
)

// kills kills 3 to 10 processes: executors, workers and masters, each while a certain task runs, or a little later at a failpoint.
func (j *job) kills() {
	j.t.Helper()
	var moments []moment
	for n := 3 + j.random.IntN(8); len(moments) < n; {
		stage := j.random.IntN(len(keys))
		if m := (moment{stage, j.random.IntN(keys[stage])}); !slices.Contains(moments, m) {
			moments = append(moments, m)
		}
	}
	j.begin(moments...)
	for len(j.ahead) > 0 {
		j.kill(j.next())
	}
}

// busyPoints are the failpoints that are passed whenever a task of the first stages ends.
var busyPoints = []failpoint.Point{
	failpoint.MasterApplying, failpoint.MasterApplied, failpoint.WorkerCommitted, failpoint.WorkerAcknowledged,
	failpoint.ExecutorWorking, failpoint.ExecutorCommitting, failpoint.ExecutorCommitted,
}

// killNow kills the first process that passes.
var killNow = failpoint.Order{Action: failpoint.Kill, Passage: 1}

// kill kills a random process while a task waits at a moment.
func (j *job) kill(m moment) {
	j.t.Helper()
	choices := 4
	// A failpoint needs a task that ends after this moment. There may be none in the last stage, nor before the other moments of a stage
	// whose tasks have many keys, and may wait at several.
	manyKeys := m.stage == 1 || j.sliced
	if m.stage == 2 || manyKeys && slices.ContainsFunc(j.ahead, func(next moment) bool { return next.stage == m.stage }) {
		choices = 3
	}
	switch j.random.IntN(choices) {
	case 0:
		j.revive(0)
		fletch.Kill(j.t, j.Masters[j.random.IntN(len(j.Masters))].PID)
		j.figures.faults["masters killed"]++
	case 1:
		j.revive(1)
		fletch.Kill(j.t, j.worker().PID)
		j.figures.faults["workers killed"]++
	case 2:
		fletch.KillExecutors(j.t, j.worker())
		j.figures.faults["executors killed"]++
	case 3:
		j.revive(0)
		j.killAt(busyPoints[j.random.IntN(len(busyPoints))], m)
		return
	}
	if j.random.IntN(2) == 0 {
		j.revive(0)
	}
	j.pass(m)
}

// killAt kills the first process that passes a failpoint while a task waits at a moment, or afterwards.
func (j *job) killAt(p failpoint.Point, m moment) {
	j.t.Helper()
	fired := j.Arm(j.t, p, killNow)
	j.pass(m)
	fired()
	j.figures.faults["killed at failpoints"]++
}

// revive restarts all processes if more than some of them have ended. There is always a quorum of masters, and a worker.
func (j *job) revive(gone int) {
	j.t.Helper()
	if all := j.Processes(); len(all)-len(fletch.Alive(all)) > gone {
		harness.Must(j.t, j.Up())
	}
}

// worker returns a running worker.
func (j *job) worker() harness.Process {
	alive := fletch.Alive(j.Workers)
	return alive[j.random.IntN(len(alive))]
}

// Failpoints that are passed once before a job's first tasks, and after its last ones.
var (
	firstPoints = []failpoint.Point{failpoint.PluginWritten, failpoint.MasterPlanning}
	lastPoints  = []failpoint.Point{failpoint.MasterPublishing, failpoint.OutputLinked, failpoint.MasterPublished}
)

// failpoints kills a process at one of the first points, at each of those that tasks pass, and at one of the last.
func (j *job) failpoints() {
	j.t.Helper()
	j.forgetPlugin()
	first := j.Arm(j.t, firstPoints[j.seed%uint64(len(firstPoints))], killNow)
	var moments []moment
	for i := range busyPoints {
		moments = append(moments, moment{0, 20*i + j.random.IntN(20)})
	}
	j.begin(append(moments, moment{2, j.random.IntN(keys[2])})...)
	first()
	for _, i := range j.random.Perm(len(busyPoints)) {
		j.revive(0)
		j.killAt(busyPoints[i], j.next())
	}
	j.revive(0)
	j.killAt(lastPoints[j.seed%uint64(len(lastPoints))], j.next())
	j.figures.faults["killed at failpoints"]++ // the first
}

// forgetPlugin restarts a worker without the plugins that it had.
func (j *job) forgetPlugin() {
	j.t.Helper()
	w := j.worker()
	fletch.Kill(j.t, w.PID)
	harness.Must(j.t, os.RemoveAll(filepath.Join(j.Dir, w.ID, "plugins")))
	j.revive(0)
}
