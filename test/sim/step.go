package sim

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// step is a step that was ordered and has not ended.
type step struct {
	agent *agent
	job   *assigned
	name  string
	order *api.Step
	epoch uint64 // in which it was ordered
}

// perform takes the order for a step. It has its effect at a random moment before its end, even if it was stopped, or its leader is gone.
func (a *agent) perform(m *api.StartOrder) {
	w := a.world
	s := &step{agent: a, job: a.job(m.GetJob()), name: m.GetAttempt(), order: m.GetTask().GetStep(), epoch: a.epoch}
	if s.job == nil {
		w.violated(noFault, "%s is ordered from %s, which does not know the job", s.name, a.id)
		return
	}
	w.stats.Steps++
	w.happened(a.id, "begins", s.name)
	s.check()
	a.steps = append(a.steps, s)
	takes := w.skewed(time.Millisecond, w.luck.duty)
	a.process.after(w.between(0, takes), func() {
		if s.running() && s.order.GetKind() == api.Step_COMMIT {
			s.commit(1) //nolint:errcheck // the process may end between two outputs; otherwise the whole commit follows
		}
	})
	a.process.after(takes, func() {
		if s.running() {
			end := s.do()
			a.process.after(w.skewed(time.Millisecond, w.luck.duty), func() { s.finish(end) })
		}
	})
}

// check checks that the state allows a step.
func (s *step) check() {
	w, kind := s.agent.world, s.order.GetKind()
	j := w.raft.truth.Job(s.job.id)
	switch {
	case kind == api.Step_COMMIT && (j == nil || !j.Decided):
		w.violated(stepsAllowed, "%s is ordered before the commit is decided", s.name)
	case kind == api.Step_CLEAN_UP && (j == nil || !j.Status.Ended()):
		w.violated(stepsAllowed, "%s is ordered before the job has ended", s.name)
	case s.job.filesOnly && (kind == api.Step_PLAN || kind == api.Step_RELEASE || kind != api.Step_LIST && kind != api.Step_VERIFY && s.job.graph.HasConnector(plan.Sink)):
		w.violated(stepsAllowed, "%s is ordered from an executor without the job's code", s.name)
	}
}

func (s *step) running() bool { return slices.Contains(s.agent.steps, s) }

func (s *step) finish(m *api.AttemptEnded) {
	if a := s.agent; s.running() {
		a.steps = slices.DeleteFunc(a.steps, func(o *step) bool { return o == s })
		m.Attempt, m.Epoch = s.name, s.epoch
		a.conclude(nil, m)
	}
}

// endSteps ends the steps of a job with its executor.
func (a *agent) endSteps(j *assigned, class fault.Class) {
	j.plans = nil
	for _, s := range slices.Clone(a.steps) {
		if s.job == j {
			s.finish(&api.AttemptEnded{Error: &api.Error{Class: uint32(class), Message: "its executor has ended"}})
		}
	}
}

// do has the step's effect, and returns its report.
func (s *step) do() *api.AttemptEnded {
	w, j, result := s.agent.world, s.job, &api.StepResult{}
	end := &api.AttemptEnded{Result: &api.Result{Step: result}}
	unmounted := w.unmounted == s.agent.worker
	switch s.order.GetKind() {
	case api.Step_LIST, api.Step_PLAN:
		splits := map[int][]plan.Split{}
		for i := range j.graph.Nodes {
			if j.graph.Nodes[i].Listed() && (s.order.GetKind() == api.Step_LIST || i == int(s.order.GetSource())) {
				splits[i] = j.plan(i)
			}
		}
		result.Listing = api.ListingOf(plan.Listing{Splits: splits, Earlier: j.earlier()})
	case api.Step_RELEASE:
		w.stats.Releases++
		delete(j.plans, int(s.order.GetSource()))
	case api.Step_BEGIN:
		for _, o := range j.outputs() {
			o.stage(w.raft.truth.Job(j.id).Status.Ended())
			result.Staged = result.GetStaged() || !o.connector
		}
	case api.Step_VERIFY, api.Step_RENEW:
		result.Missing = unmounted
	case api.Step_COMMIT:
		if done, err := s.commit(len(j.graph.Nodes)); errors.Is(err, errLocked) {
			end.Error = api.ErrorOf(s.rollBack(done, result))
		} else if err != nil {
			end.Error = api.ErrorOf(err)
			result.Published, result.Missing, result.Temporary = api.StepResult_MAYBE, unmounted, unmounted
		} else if w.luck.failures > 0 && w.chance(1, w.luck.failures) {
			end.Error = &api.Error{Message: "the answer to the commit is lost"}
			result.Published, result.Temporary = api.StepResult_MAYBE, true
		}
	case api.Step_CLEAN_UP:
		if w.luck.failures > 0 && w.chance(1, w.luck.failures) {
			end.Error, result.Temporary = &api.Error{Message: "bad luck"}, true
			break
		}
		for _, o := range j.outputs() {
			result.Missing = result.GetMissing() || !o.connector && !o.staged
			o.cleanUp()
		}
	}
	return end
}

// commit publishes the first outputs of the job, up to a number, and returns how many it has published.
func (s *step) commit(most int) (done int, _ error) {
	if s.agent.world.unmounted == s.agent.worker {
		return 0, fault.OfMachine(fmt.Errorf("%s lacks a mount", s.agent.id))
	}
	parts, err := api.PlanParts(s.order.GetParts())
	quarantine, unread := api.PlanParts(s.order.GetQuarantine())
	if err != nil || unread != nil {
		s.agent.world.violated(noFault, "%s can't be read: %v, %v", s.name, err, unread)
	}
	sinks := slices.Sorted(maps.Keys(parts))
	for _, sink := range sinks[:min(len(sinks), most)] {
		o := s.job.output(sink)
		if s.job.locked(o) {
			return done, errLocked
		}
		if err := o.publish(parts[sink], quarantine[sink]); err != nil {
			return done, err
		}
		if done++; s.job.silent {
			s.agent.world.violated(rightAnswer, "%s publishes an output of a job that has ended without any", s.name)
		}
	}
	return done, nil
}

// rollBack completes the result of a commit that has found an output locked after it has published some, as package steps does.
func (s *step) rollBack(done int, result *api.StepResult) error {
	rest := int32(len(s.job.outputs()) - done)
	result.RolledBack, result.Temporary, result.Conclusive = true, true, true
	if s.order.GetRepeated() && rest > s.order.GetUncommitted() {
		result.Published = api.StepResult_MAYBE
	} else {
		result.Uncommitted = rest
	}
	if done > 0 {
		result.Published = api.StepResult_PARTLY
	}
	if result.GetPublished() == api.StepResult_NO {
		return errLocked
	}
	return fmt.Errorf("%s: %w", mayBePublished, errLocked)
}

// mayBePublished is in the error of a job that ends during its commit, unless nothing is published.
const mayBePublished = "outputs may be published"

// stagesOf returns the stages of a job that read or write a node.
func stagesOf(j *state.Job, node int) (stages []int) {
	for _, s := range j.Stages {
		if s.Root == node || slices.Contains(s.Outputs, node) {
			stages = append(stages, s.ID)
		}
	}
	return stages
}
