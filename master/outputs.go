package master

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"fletch/api"
	"fletch/engine/plan"
	"fletch/fault"
	"fletch/master/state"
	"fletch/storage"
)

// outputStep is something that the masters do with the outputs of a job. Any master may do it, and more than once.
type outputStep uint32

const (
	stageOutputs   outputStep = 1
	publishOutputs outputStep = 2
	removeOutputs  outputStep = 3 // removes the staged files, not the published ones
)

// handleOutputs performs a step for all outputs of a job on this master's file systems.
func (m *Master) handleOutputs(s outputStep, j *state.Job) error {
	if s == publishOutputs {
		return m.publish(j)
	}
	var left []error
	for _, sink := range slices.Sorted(maps.Keys(outputs(j))) {
		location := *j.Graph.Nodes[sink].Sink
		var err error
		if s == removeOutputs {
			err = abortOutput(storage.OutputID(j.ID, sink), location)
		} else if err = m.checkHidden(location); err == nil {
			err = m.stage(storage.OutputID(j.ID, sink), location)
		}
		if err != nil {
			left = append(left, fmt.Errorf("%v: %w", &j.Graph.Nodes[sink], err))
		}
		if err != nil && s != removeOutputs {
			break
		}
	}
	return errors.Join(left...)
}

func (m *Master) publish(j *state.Job) error {
	parts, quarantine := j.Parts(), j.QuarantineParts()
	var all []storage.Publication
	for _, sink := range slices.Sorted(maps.Keys(outputs(j))) {
		node := &j.Graph.Nodes[sink]
		open := func() (storage.Output, error) {
			if err := m.checkHidden(*node.Sink); err != nil {
				return nil, err
			}
			return storage.AdoptOutput(storage.OutputID(j.ID, sink), *node.Sink)
		}
		all = append(all, storage.Publication{Sink: node, Open: open, Parts: parts[sink], Quarantine: quarantine[sink]})
	}
	return storage.PublishAll(j.ID, all)
}

func abortOutput(id string, location plan.Location) error {
	o, err := storage.AdoptOutput(id, location)
	if err != nil {
		return err
	}
	return o.Abort()
}

// stage reserves an output. An earlier leader may have been stopped while it reserved the output, and finished after
// its job had ended under the next leader. Then the leftover reservation is removed.
func (m *Master) stage(id string, output plan.Location) error {
	err := storage.Stage(id, output)
	reserved, ok := errors.AsType[*storage.ReservedError](err)
	if !ok || !m.leftOver(reserved.Holder) {
		return err
	}
	if err := abortOutput(reserved.Holder, output); err != nil {
		return err
	}
	return storage.Stage(id, output)
}

// leftOver reports whether an output belongs to a job that has ended.
func (m *Master) leftOver(output string) (ended bool) {
	job := output[:max(strings.LastIndexByte(output, '-'), 0)]
	m.replica.Read(func(s *state.Machine) {
		j := s.Job(job)
		ended = j != nil && j.Status.Ended()
	})
	return ended
}

// outputs returns the sinks that the job's stages write.
func outputs(j *state.Job) map[int]bool {
	sinks := map[int]bool{}
	for _, s := range j.Stages {
		for _, id := range s.Outputs {
			if j.Graph.Nodes[id].Kind == plan.Sink {
				sinks[id] = true
			}
		}
	}
	return sinks
}

// outputs returns a step that this master performs, or another one if its file systems fail.
func (l *leader) outputs(s outputStep, j *state.Job) *fallback[struct{}] {
	return &fallback[struct{}]{
		master: l.Master,
		local:  func() (struct{}, error) { return struct{}{}, l.handleOutputs(s, j) },
		remote: func(ctx context.Context, other api.ClusterClient) (struct{}, error) {
			_, err := other.HandleOutputs(ctx, &api.HandleOutputsRequest{Job: j.ID, Step: uint32(s)})
			return struct{}{}, err
		},
	}
}

// onOthers asks all other masters to perform a step as well, as far as they can.
func (l *leader) onOthers(s outputStep, j *state.Job) {
	e := l.outputs(s, j)
	for _, address := range l.others() {
		if _, err := e.ask(l.ctx, address); err != nil {
			l.config.Log.Debug("another master could not handle the outputs of a job", "job", j.ID, "master", address, "error", err)
		}
	}
}

// catchUpTimeout is how long this master may take to receive the state that the leader already has.
const catchUpTimeout = 5 * time.Second

// HandleOutputs performs a step for the leader if the leader's file systems fail.
func (s *clusterServer) HandleOutputs(ctx context.Context, r *api.HandleOutputsRequest) (*api.HandleOutputsReply, error) {
	wanted := outputStep(r.GetStep())
	j, err := s.jobAt(ctx, r.GetJob(), wanted)
	if err != nil {
		return nil, err
	}
	done := make(chan error, 1)
	go func() { done <- s.handleOutputs(wanted, j) }() // may hang, as in fallback.do
	select {
	case err := <-done:
		return &api.HandleOutputsReply{}, err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// jobAt returns a job once this master's state allows a step. An output is published only after the decision, and
// removed only after the job has ended.
func (m *Master) jobAt(ctx context.Context, job string, s outputStep) (*state.Job, error) {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	for {
		changed := m.replica.Changed()
		var j *state.Job
		m.replica.Read(func(s *state.Machine) { j = s.Job(job) })
		switch {
		case j == nil:
		case s == stageOutputs && !j.Status.Ended(), s == publishOutputs && j.Decided && !j.Status.Ended(), s == removeOutputs && j.Status.Ended():
			return j, nil
		case s < stageOutputs || s > removeOutputs || j.Status.Ended():
			return nil, fault.WithClass(fault.Fenced, fmt.Errorf("job %s is %s: step %d is not possible for its outputs", job, j.Status, s))
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, fmt.Errorf("this master has not caught up with job %s: %w", job, context.Cause(ctx))
		}
	}
}
