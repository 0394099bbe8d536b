package worker

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"fletch/fault"
	"fletch/internal/base/text/units"
	"fletch/internal/cluster/api"
)

// killReason is why the loop ends an executor before its job has ended. Attempts that were stopped have their own
// reason.
type killReason struct {
	what        string
	class       fault.Class // for attempts that were not stopped
	outOfMemory bool        // a larger worker may help
	disk        api.Error_Disk
}

// respawnAfter is how long the agent waits before it replaces a dead spare.
const respawnAfter = time.Second

// spareDelay is how long after an executor has got its job the next spare starts, unless the job ends first. Starting a process takes as much
// CPU time as all the tasks of a small job, and the workers of a local cluster would all do so at once, on the same cores.
const spareDelay = 5 * time.Second

// keepSpare starts a spare executor if there is none.
func (a *agent) keepSpare() {
	if a.spare == nil && time.Now().After(a.spareAt) && !a.starting() {
		data := ""
		if a.hidden != nil {
			data = a.directory("data")
			a.warn("make a job's directory", os.Mkdir(data, 0o700))
		}
		a.spare = a.spawn(a.program, data, jobEnvironment{})
	}
}

// starting reports whether an executor is loading a job, or has just got one. Starting another executor at the same time would delay the job.
func (a *agent) starting() bool {
	for c := range a.children {
		if (!c.loadBy.IsZero() || time.Since(c.assigned) < spareDelay) && c.killReason == nil {
			return true
		}
	}
	return false
}

// spawn starts an executor that runs a program. If it is confined, it sees the data of one job.
func (a *agent) spawn(program, data string, env jobEnvironment) *child {
	c := newChild(a.directory("executor"), data, program)
	c.env, c.printed.mask = env, env.mask
	if data != "" {
		c.view, c.hasInit = a.sandbox().View(), a.landlock == 0
		if c.hasInit {
			c.printed.kill = c.process.kill
		}
	}
	a.children[c] = true
	a.metrics.executors.Inc()
	a.group.Go(func() error {
		x := c.run(a.ctx, a.Worker, a)
		a.post(func() { a.exited(c, x) })
		return nil
	})
	return c
}

// received implements executorHost. The executor's receiver calls it.
func (a *agent) received(c *child, m *api.ExecutorMessage) {
	c.env.maskMessage(m)
	switch m := m.GetMessage().(type) {
	case *api.ExecutorMessage_Log:
		if log := c.printed.log(); log != nil {
			log.append(logLine{
				Time: time.Unix(0, m.Log.GetTimeUnixNanos()), Attempt: m.Log.GetAttempt(), Level: m.Log.GetLevel(), Text: m.Log.GetText(),
				Message: m.Log.GetMessage(), Attrs: []byte(m.Log.GetAttrs()),
			})
		}
	case *api.ExecutorMessage_Loaded:
		a.post(func() {
			if c.killReason == nil {
				a.loaded(c, m.Loaded)
			}
		})
	case *api.ExecutorMessage_Ended:
		a.post(func() { a.ended(c, m.Ended) })
	case *api.ExecutorMessage_Progress:
		a.post(func() { a.progressed(c, m.Progress) })
	case *api.ExecutorMessage_Traffic:
		a.post(func() { a.trafficReported(c, m.Traffic) })
	case *api.ExecutorMessage_Stack:
		a.post(func() { c.stackReceived(m.Stack) })
	case *api.ExecutorMessage_Rates:
		requests := m.Rates.Plain()
		a.post(func() { a.requested(c, requests) })
	}
}

// reserve implements executorHost.
func (a *agent) reserve(c *child, attempt string, bytes int64) (*os.File, error) {
	outputs := c.outputs.Load()
	if outputs == nil {
		return nil, errEnded
	}
	return outputs.reserve(attempt, bytes)
}

// openOutput implements executorHost.
func (a *agent) openOutput(c *child, attempt string) (*os.File, error) {
	outputs := c.outputs.Load()
	if outputs == nil {
		return nil, errEnded
	}
	return outputs.open(attempt)
}

// exited handles the end of an executor.
func (a *agent) exited(c *child, x exit) {
	delete(a.children, c)
	j := c.job
	if j == nil {
		if c.data != "" {
			a.warn("remove the directory of a spare executor", os.RemoveAll(c.data))
		}
		if c != a.spare { // it was not needed
			return
		}
		x.idle = true
		what, _, _ := x.cause()
		a.config.Log.Error("the spare executor died", "cause", what)
		a.spare, a.spareAt, a.program = nil, time.Now().Add(respawnAfter), ""
		return
	}
	j.child = nil
	j.usage.cpuNanos += c.cpuNanos.Load()
	a.withdrawRates(c)
	if j.ended {
		a.clear(j)
		a.keepSpare()
		return
	}
	if c.program != "" && !c.hasConnected() && x.failedToExec() {
		what, _, _ := x.cause()
		err := fmt.Errorf("this machine can't run the job's program, which may need another architecture or a newer C library (--static needs none): %s", what)
		a.failWaiting(j, fault.OfMachine(fault.WithClass(fault.User, err)))
	}
	a.blame(c, x)
	a.sweep(j)
	a.share()
	a.keepSpare()
}

// sweep deletes the files that a job's executor has left, outside the loop. The next executor starts after that,
// because it may use the same names.
func (a *agent) sweep(j *job) {
	j.sweeping = true
	a.group.Go(func() error {
		a.warn("sweep a job's directory", j.outputs.sweep(a.config.remove))
		a.post(func() {
			j.sweeping = false
			a.advance(j)
		})
		return nil
	})
}

// blame ends the attempts that died with an executor.
func (a *agent) blame(c *child, x exit) {
	j, v := c.job, c.killReason
	var victims []*attempt
	for _, t := range j.attempts {
		if t.sent || !c.loaded && (v == nil || v.what != "") {
			victims = append(victims, t)
		}
	}
	slices.SortFunc(victims, func(s, t *attempt) int { return strings.Compare(s.name, t.name) })
	death := &deathError{}
	if v == nil {
		v = &killReason{outOfMemory: x.outOfMemory()}
		v.what, death.frames, v.class = x.cause()
		v.what = fmt.Sprintf("the executor died %s: %s", j.whatRan(victims), v.what)
	} else {
		d := parseDump(x.dump)
		death.frames = d.userFrames()
	}
	death.text, death.outOfMemory, death.disk = v.what, v.outOfMemory, v.disk
	if v.what != "" {
		a.config.Log.Warn("an executor died", "job", j.order.GetJob(), "cause", v.what)
		j.log.add("ERROR", v.what)
	}
	for _, t := range victims {
		err := fault.WithClass(v.class, death)
		if !t.stopBy.IsZero() {
			err = t.ignoredStop(death.frames)
		}
		a.fail(t, err)
	}
}

// maxNamed is how many attempts and operators an error names.
const maxNamed = 6

// whatRan says what was running in the executor.
func (j *job) whatRan(victims []*attempt) string {
	if len(victims) == 0 {
		return "between attempts"
	}
	if !victims[0].sent {
		return "while it loaded the job (init functions, and the function Job)"
	}
	if !slices.ContainsFunc(victims, func(t *attempt) bool { return !t.isStep() }) {
		return "while it performed the step " + victims[0].name
	}
	names := make([]string, len(victims))
	stages := map[int32]bool{}
	for i, t := range victims {
		names[i] = t.name
		if !t.isStep() {
			stages[t.order.GetTask().GetStage()] = true
		}
	}
	return fmt.Sprintf("while it ran %s (%s)", abbreviate(names), abbreviate(j.operators(stages)))
}

// operators names the operators of stages, with the source lines that made them.
func (j *job) operators(stages map[int32]bool) []string {
	var names []string
	nodes := j.order.GetGraph().GetNodes()
	for _, s := range j.order.GetStages() {
		if !stages[s.GetId()] {
			continue
		}
		for _, id := range s.GetNodes() {
			if int(id) >= len(nodes) {
				continue
			}
			name := cmp.Or(nodes[id].GetLibrary(), nodes[id].GetOp()) + " at " + nodes[id].GetSite()
			if calls := nodes[id].GetCalls(); calls != nil && id == s.GetRoot() { // the stage's other operators are part of it
				names = append(names, fmt.Sprintf("%s, with a Concurrency of %d", name, calls.GetConcurrency()))
				break
			}
			names = append(names, name)
		}
	}
	return slices.Compact(names) // the operators of a library have one name
}

func abbreviate(names []string) string { return units.List(names, maxNamed) }

// killExecutor kills an executor after it has printed its stacks.
func (a *agent) killExecutor(c *child, v *killReason) {
	c.killReason = v
	c.dumpAndKill(a.config.waits.dump)
}

// dismiss asks an executor to end, without counting that as its failure.
func (c *child) dismiss() {
	c.killReason = &killReason{}
	c.end()
}

// discard kills an executor that has nothing to finish, unless it is ending already. Nothing counts against its job.
func (c *child) discard() {
	if c.killReason == nil {
		c.dismiss()
		c.process.kill()
	}
}

// checkLoading kills executors that take too long to load their job.
func (a *agent) checkLoading(now time.Time) {
	for c := range a.children {
		if c.killReason == nil && !c.loadBy.IsZero() && now.After(c.loadBy) {
			a.killExecutor(c, &killReason{
				what:  fmt.Sprintf("the job did not load within %v: does an init function or the function Job hang?", a.config.waits.load),
				class: fault.User,
			})
		}
	}
}

// checkAttempts stops attempts that finish no record, and kills the executors of those that do not stop. If other
// attempts are running in the same executor, they would die with it. So a stopped attempt whose function does not
// return keeps its slot meanwhile.
func (a *agent) checkAttempts(now time.Time) {
	for _, t := range a.attempts {
		c := t.job.child
		switch {
		case !t.sent || c.killReason != nil:
		case t.stopBy.IsZero() && now.Sub(t.progressAt) > a.config.StuckAfter && !t.isStep():
			t.stuck = true
			operators := abbreviate(t.job.operators(map[int32]bool{t.order.GetTask().GetStage(): true}))
			a.halt(t, fmt.Sprintf("the attempt finished no record for %v: does the function ever return? It is one of %s", a.config.StuckAfter, operators))
		case !t.stopBy.IsZero() && now.After(t.stopBy) && (!t.job.busy() || now.Sub(t.progressAt) > a.config.StuckAfter):
			a.killExecutor(c, &killReason{
				what:  fmt.Sprintf("the executor was killed because its attempt %s did not stop: %s", t.name, t.reason),
				class: fault.Interrupted,
			})
		}
	}
}

// busy reports whether the job's executor has attempts that were not stopped.
func (j *job) busy() bool {
	for _, t := range j.attempts {
		if t.sent && t.stopBy.IsZero() {
			return true
		}
	}
	return false
}
