package lead

import (
	"cmp"
	"fmt"
	"time"

	"fletch/fault"
	"fletch/internal/base/coord/outcome"
	"fletch/internal/base/coord/ratelimit"
	"fletch/internal/base/diag/outage"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

// job is what the Coordinator knows about a job besides its replicated state.
type job struct {
	state         *state.Job
	actionRunning bool                    // its next action is under way
	heldBack      bool                    // it may not start yet, because others run
	stranded      bool                    // at the last tick it ran nothing, and no worker met the needs of a pending task
	unmet         string                  // the latest event about that
	behind        *job                    // the stranded job for whose worker it is held back, or nil
	faultNeeds    plan.Needs              // of the task with the latest machine fault
	expiring      bool                    // its deadline has passed
	aborting      bool                    // an Abort is proposed
	faults        faults                  // of its attempts
	suspects      map[string]string       // by worker, the error of its latest attempt there, if the worker may be why that failed
	cutOff        []string                // the suspended workers that its events name
	producers     map[int]*producers      // by stage
	machineFaults map[string]machineFault // by ID, workers whose machines lack something
	staging       *api.StagingOrder       // what the workers were told; nil before
	progress      progress
	slotWait      slotWait
	outages       outage.Tracker
	usage         usage
	renewal       renewal
	// addUnlisted adds a draft to the state at once, while its list step continues. It is nil if that is not possible.
	addUnlisted func(now time.Time, warnings ...string)
	moved       map[state.AttemptID]int // by output that has moved in this term: state.Job.Moves after that

	home        *worker       // where a step has last succeeded; nil if there is none
	held        []heldFailure // they wait for a new plan
	replanning  bool          // for the first of them, or for one that is proposed
	unstaged    bool          // it was submitted in this term, and its outputs were not begun
	commits     outcome.Tries // the failed tries of its commit, and any of an earlier term
	cancel      *state.Cancel // a request that came after its commit was decided; nil if there is none
	untidy      bool          // its commit has taken several tries, which may have left something
	filesOnly   bool          // its steps run in the worker's own program, and leave out connectors
	ended       time.Time     // when it was first seen to have ended
	endedBefore bool          // it has ended in an earlier term

	memoryBytes, diskBytes int64 // on all workers, at the last tick

	planners map[*Connection]bool // on which a step was ordered that plans sources
	released map[release]bool     // that were ordered
}

func newJob(s *state.Job) *job {
	return &job{
		state: s, producers: map[int]*producers{}, machineFaults: map[string]machineFault{},
		commits: outcome.Tries{MayHaveCommitted: s.Decided}, endedBefore: s.Status.Ended(),
		filesOnly: hasOtherProtocol(s),
		planners:  map[*Connection]bool{}, released: map[release]bool{}, usage: usage{byWorker: map[string]state.Usage{}},
		renewal: renewal{open: map[*Connection]time.Time{}, failures: map[string]int{}}, faults: faults{}, suspects: map[string]string{},
	}
}

// activeJobs reads the snapshots of the jobs that have not ended, in the order of submission, and forgets the others.
// Until the next call l.jobs keeps these snapshots. So one call of Advance makes all its decisions about one state, although
// commands are applied meanwhile.
func (l *Coordinator) activeJobs(now time.Time) (active []*state.Job) {
	l.host.Read(func(s *state.Machine) {
		active = s.Active()
		for id, j := range l.jobs {
			if known := s.Job(id); known != nil {
				j.state = known
			} else if !j.state.Status.Ended() { // it has ended, and has left the history already
				forgotten := *j.state
				forgotten.Status, forgotten.Leftovers = state.Failed, true
				j.state = &forgotten
			}
		}
	})
	for _, a := range active {
		if l.jobs[a.ID] == nil {
			l.jobs[a.ID] = cmp.Or(l.drafts[a.ID], newJob(a))
			l.excluded = nil
		}
		l.jobs[a.ID].state = a
	}
	if len(l.jobs) > len(active) {
		for _, id := range sorted(l.jobs) {
			if j := l.jobs[id]; j.state.Status.Ended() && !l.stopSteps(now, j) {
				l.releaseJob(now, id, j)
			}
		}
	}
	return active
}

// sendStaging tells all workers where a job has staged its outputs, once it has begun.
func (l *Coordinator) sendStaging(j *job) {
	if j.staging != nil || j.state.Status == state.Waiting {
		return
	}
	if s := j.state; s.Status.Ended() && s.Decided && s.Graph.KeepsRecord() { // the next job publishes what is left, perhaps before the clean-up
		return
	}
	j.staging = &api.StagingOrder{Job: j.state.ID, Outputs: map[int32][]byte{}}
	for i := range j.state.Graph.Nodes {
		if n := &j.state.Graph.Nodes[i]; n.WritesFiles() && j.state.Graph.Commits(i) {
			j.staging.Outputs[int32(n.ID)] = []byte(n.Sink.Path)
		}
	}
	for _, id := range sorted(l.workers) {
		l.workers[id].connection.sendStaging(j)
	}
}

// sendStaging does nothing for a worker that is disconnected, or a job that has not begun.
func (c *Connection) sendStaging(j *job) {
	if c != nil && j.staging != nil {
		c.send(&api.MasterMessage{Message: &api.MasterMessage_Staging{Staging: j.staging}})
	}
}

// releaseJob ends a job on the workers. It also has what the job has staged removed.
func (l *Coordinator) releaseJob(now time.Time, id string, j *job) {
	delete(l.jobs, id)
	l.settleFaults(now, j)
	l.arbiter.Withdraw(func(s ratelimit.Source) bool { return s.Job == id })
	for _, w := range sorted(l.workers) {
		l.workers[w].endJob(id)
	}
	for a, r := range l.running {
		if a.Job == id {
			l.forget(r)
		}
	}
	if !j.endedBefore {
		l.config.JobEnded(j.state.Shown())
		l.config.Log.Info("job ended", "job", id, "state", j.state.Shown().String(), "error", j.state.Err())
	}
	if j.state.Leftovers || j.untidy {
		l.cleanUp(now, j)
	}
}

// beginAction marks a job's next action as under way, and returns the function that proposes its result.
func (l *Coordinator) beginAction(j *job) (propose func(time.Time, state.Command)) {
	j.actionRunning = true
	snapshot := j.state
	return func(_ time.Time, c state.Command) {
		l.host.Propose(c, func(now time.Time, o state.Outcome, err error) { l.finishStep(now, j, snapshot, o, err) })
	}
}

// hasOtherProtocol reports whether masters of another protocol have accepted a job. No worker can run its program.
func hasOtherProtocol(j *state.Job) bool {
	return j.Code.Plugin != "" && j.Code.Protocol != api.Protocol
}

// runAction starts the next action of a job. Its result is a command.
func (l *Coordinator) runAction(now time.Time, j *job) {
	snapshot, propose := j.state, l.beginAction(j)
	next := func(p *planlog.Planner, now time.Time) state.Command { return p.Next(snapshot, now) }
	switch {
	case snapshot.NextAction == state.ActionList:
		l.list(now, j)
	case snapshot.NextAction == state.ActionCommit:
		propose(now, state.Publish{Job: snapshot.ID, At: now})
	case snapshot.NextAction == state.ActionPublish:
		l.commit(now, j, propose)
	case snapshot.Status == state.Waiting:
		g := &staging{Coordinator: l, job: j, then: func(now time.Time, err error) {
			if err != nil {
				propose(now, abort(now, snapshot, err))
			} else {
				l.host.Plan(next, propose)
			}
		}}
		g.begin(now)
		l.preload(now, j)
	default:
		l.host.Plan(next, propose)
	}
}

// finishStep handles the result of a step on snapshot. Some commands would be refused again and again, because they are too
// large or a broken engine made them. They end the job.
func (l *Coordinator) finishStep(now time.Time, j *job, snapshot *state.Job, o state.Outcome, err error) {
	if err == nil || fault.ClassOf(err) == fault.Fenced || o.Job != nil && o.Job != snapshot && !o.Job.Unlisted {
		j.actionRunning = false
		return
	}
	abort := state.Abort{Job: snapshot.ID, Class: fault.Permanent, Message: fmt.Sprintf("the job can't continue: %v", err), At: now}
	l.host.Propose(abort, func(time.Time, state.Outcome, error) { j.actionRunning = false })
}
