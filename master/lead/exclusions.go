package lead

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"fletch/fault"
	"fletch/internal/base/text/units"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// Placement exclusions keep a job's tasks away from workers that can't run them: the worker is incompatible with the
// job's code, or its machine lacks something that the job reads or writes (a machine fault). Such a failure does not
// count against the task as long as another worker may be able to run it. Exclusions are not replicated: the next
// leader learns them from the workers.

const (
	// exclusionPeriod is how long a worker is excluded from a job after a machine fault. It doubles with each retry, at
	// most maxDoublings times. The failures of retries count, so that no task fails forever.
	exclusionPeriod = time.Minute
	maxDoublings    = 10
	// restartGrace is how long a job waits for a lost worker, which may be restarting.
	restartGrace = time.Minute
)

// machineFault records what a worker's machine lacks for a job.
type machineFault struct {
	why     string
	since   time.Time // attempts that were ordered before this failed for the same reason
	retries int
	cause   *job // set if the machine may be healthy: the job that is at fault, with which the exclusion ends
}

// exclusions holds, by job and worker ID, the workers that don't get the job's tasks.
type exclusions map[string]map[string]bool

// excludeWorker handles an attempt that failed with a machine fault. It reports whether other workers can run the task,
// in which case the failure does not count.
func (l *Coordinator) excludeWorker(now time.Time, a *attempt, why string) bool {
	j := l.jobs[a.id.Job]
	if j == nil || j.state.Status.Ended() {
		return false
	}
	u, known := j.machineFaults[a.worker.id]
	again := known && a.ordered.After(u.since)
	if again {
		u.retries = min(u.retries+1, maxDoublings)
	}
	u.why, u.since = why, now
	j.machineFaults[a.worker.id], j.faultNeeds = u, j.needs(a.id.Stage)
	l.excluded = nil
	if !known {
		l.note(a.id.Job, now, fmt.Sprintf("worker %s can't run it, so others have to: %s", a.worker.id, firstLine(why)))
	}
	if l.incompatibility(j, a.worker) != "" {
		return true
	}
	return !again && l.canRunElsewhere(now, j)
}

// machineFaultClass returns the class of a machine fault that counts as a failure. No further attempt
// on this machine can succeed, but another worker's may.
func (l *Coordinator) machineFaultClass(now time.Time, id string, class fault.Class) fault.Class {
	j := l.jobs[id]
	if class == fault.Permanent && j != nil && l.canRunElsewhere(now, j) {
		return fault.Retryable
	}
	return class
}

// incompatibility returns why a worker can't run a job's code. It returns "" if the worker can, or if that is not known.
func (l *Coordinator) incompatibility(j *job, w *worker) string {
	if w.connection == nil {
		return ""
	}
	return cmp.Or(l.incompatibilityOf(j.state.Code, w.connection.hello), whyNoSecrets(&j.state.Environment, w.connection.hello))
}

// whyNoSecrets returns why a worker must not get a job's secrets. It returns "" if it may, or if there are none.
func whyNoSecrets(env *state.Environment, hello *api.Hello) string {
	if len(env.Encrypted) == 0 || env.OnlyArgs || takesSecrets(hello) {
		return ""
	}
	return "the job has secrets, which other jobs could read because this worker has no sandbox (fletch node list says why): " +
		"give it one, or start it with --unconfined-secrets (FLETCH_UNCONFINED_SECRETS=true)"
}

func takesSecrets(hello *api.Hello) bool { return hello.GetConfined() || hello.GetUnconfinedSecrets() }

// incompatibilityOf returns why a worker can't run a job's code, or "".
func (l *Coordinator) incompatibilityOf(code state.Code, hello *api.Hello) string {
	needs, has := l.config.Platform(code.Plugin), hello.GetPlatform()
	if needs == "" || needs == has {
		return ""
	}
	_, arch, _ := strings.Cut(has, "/")
	return fmt.Sprintf("the job was built for %s, and this worker is for %s: build it with GOARCH=%s and --static",
		needs, has, arch)
}

// Platforms returns the platforms of the connected workers, sorted and distinct.
func (l *Coordinator) Platforms() []string {
	platforms := map[string]bool{}
	for _, w := range l.workers {
		if w.connection != nil {
			platforms[w.connection.hello.GetPlatform()] = true
		}
	}
	return sorted(platforms)
}

// whyExcluded returns why a worker doesn't get a job's tasks, or "" if it may have them.
func (l *Coordinator) whyExcluded(now time.Time, j *job, w *worker) string {
	if why := l.incompatibility(j, w); why != "" {
		return why
	}
	if loopback, _ := l.config.Machine(w.address); loopback && l.mixedAddresses {
		return fmt.Sprintf("its address is %s, which other machines can't reach: start it with --listen or --advertise", w.address)
	}
	u, known := j.machineFaults[w.id]
	if !known || now.Sub(u.since) >= exclusionPeriod<<u.retries {
		return ""
	}
	return u.why
}

// canRunElsewhere reports whether any worker may be able to run a job, including workers that are disconnected just now.
func (l *Coordinator) canRunElsewhere(now time.Time, j *job) (may bool) {
	for _, w := range l.workers {
		if l.whyExcluded(now, j, w) == "" && w.kind.Meets(j.faultNeeds) { // a leaving worker may be about to start again
			return true
		}
	}
	return l.wasLostRecently(now, func(id string) bool { _, faulty := j.machineFaults[id]; return !faulty })
}

// wasLostRecently reports whether a matching worker was lost within restartGrace. A loss under another leader, whose
// clock may differ, counts from the beginning of this term.
func (l *Coordinator) wasLostRecently(now time.Time, matches func(id string) bool) (returns bool) {
	l.host.Read(func(s *state.Machine) {
		returns = slices.ContainsFunc(s.Workers(), func(w state.Worker) bool {
			lost := w.LostAt
			if lost.Before(l.began) || lost.After(now) {
				lost = l.began
			}
			return w.Lost && now.Sub(lost) < restartGrace && matches(w.ID)
		})
	})
	return returns
}

// findExclusions finds the workers that can't run each job. If no worker is left, those with machine faults are not
// excluded.
func (l *Coordinator) findExclusions(now time.Time, active []*state.Job) exclusions {
	found := exclusions{}
	type build struct {
		platform string
		secrets  bool
	}
	builds := map[build]*worker{}
	anyLoopback, anyRemote := false, false
	for _, w := range l.workers {
		if w.connection != nil {
			hello := w.connection.hello
			builds[build{hello.GetPlatform(), takesSecrets(hello)}] = w
			loopback, remote := l.config.Machine(w.address)
			anyLoopback, anyRemote = anyLoopback || loopback, anyRemote || remote
		}
	}
	l.mixedAddresses = anyLoopback && anyRemote
	for _, s := range active {
		j := l.jobs[s.ID]
		allCompatible := !slices.ContainsFunc(slices.Collect(maps.Values(builds)), func(w *worker) bool { return l.incompatibility(j, w) != "" })
		if allCompatible && len(j.machineFaults) == 0 && !l.mixedAddresses {
			continue
		}
		others := l.canRunElsewhere(now, j)
		for id, w := range l.workers {
			if others && l.whyExcluded(now, j, w) != "" || l.incompatibility(j, w) != "" {
				if found[s.ID] == nil {
					found[s.ID] = map[string]bool{}
				}
				found[s.ID][id] = true
			}
		}
	}
	return found
}

// whyNoWorker returns why no connected worker can run a job, or "" if one can.
func (l *Coordinator) whyNoWorker(j *job) string {
	if len(l.excluded[j.state.ID]) == 0 {
		return ""
	}
	by := map[string][]string{}
	for _, id := range sorted(l.workers) {
		w := l.workers[id]
		if w.slots() == 0 {
			continue
		}
		if !l.excluded[j.state.ID][id] {
			return ""
		}
		why := firstLine(l.whyExcluded(l.ticked, j, w))
		by[why] = append(by[why], id)
	}
	return formatExclusions(by)
}

// formatExclusions lists workers by what keeps them from running a job.
func formatExclusions(by map[string][]string) string {
	if len(by) == 0 {
		return ""
	}
	var parts []string
	for _, why := range sorted(by) {
		parts = append(parts, fmt.Sprintf("%s: %s", units.List(by[why], maxNamed), why))
	}
	return "no connected worker can run it: " + strings.Join(parts, "; ")
}

// WhyNoneCompatible returns why no worker can run a job's code. It returns "" if one can, or if it is too early to
// tell: there is no worker, a missing one may come back, or some have not reported yet.
func (l *Coordinator) WhyNoneCompatible(now time.Time, code state.Code, env *state.Environment) string {
	if !l.graceOver() || len(l.workers) == 0 || l.wasLostRecently(now, func(string) bool { return true }) {
		return ""
	}
	by := map[string][]string{}
	for _, id := range sorted(l.workers) {
		w := l.workers[id]
		if w.connection == nil {
			return ""
		}
		why := cmp.Or(l.incompatibilityOf(code, w.connection.hello), whyNoSecrets(env, w.connection.hello))
		if why == "" {
			return ""
		}
		by[why] = append(by[why], id)
	}
	return formatExclusions(by)
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}
