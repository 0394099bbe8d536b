package exec

import (
	"context"
	"log/slog"
	"maps"
	"runtime/pprof"
	"slices"
	"time"

	"fletch/internal/base/plan"
)

// label attributes the task's time from now on to the operator of a node, as well as the samples of a profile. It is
// called for each vector, so it reads no clock.
func (t *Task) label(node int) {
	if t.Coroutine.HasSamples() {
		t.takeSamples()
	}
	t.labelledNode = node
	if t.Profile {
		t.labelProfile(node)
	}
}

func (t *Task) takeSamples() {
	if t.nanosByNode == nil {
		t.nanosByNode = map[int]int64{}
	}
	t.nanosByNode[t.labelledNode] += t.Coroutine.TakeSamples().Nanoseconds()
	t.samplings++
}

// OperatorTimes returns an estimate of how long each operator has taken in the task's runs, in the order of the nodes.
func (t *Task) OperatorTimes() (times []plan.OperatorTime) {
	for _, node := range slices.Sorted(maps.Keys(t.nanosByNode)) {
		if nanos := t.nanosByNode[node]; nanos >= time.Millisecond.Nanoseconds() { // less would only fill the masters' log
			times = append(times, plan.OperatorTime{Node: node, Nanos: nanos})
		}
	}
	return times
}

func (t *Task) labelProfile(node int) {
	if t.labels[node] == nil {
		if t.labels == nil {
			t.labels = map[int]context.Context{}
		}
		t.labels[node] = pprof.WithLabels(t.Context, pprof.Labels("operator", t.program[node].String())) //nolint:fatcontext // each is made once, from the task's
	}
	pprof.SetGoroutineLabels(t.labels[node])
}

// labelled returns the consumer of a node that gets the vectors of another one, with its label.
func (t *Task) labelled(from, node int, consume func(Vector) bool) func(Vector) bool {
	return func(v Vector) bool {
		t.label(node)
		more := consume(v)
		t.label(from)
		return more
	}
}

// unlabel follows a run.
func (t *Task) unlabel() {
	t.takeSamples()
	if t.Profile {
		pprof.SetGoroutineLabels(t.Context)
	}
}

// Logger returns Log with the name of an operator. It makes that only once, because user code may ask for it at each
// record. Any goroutine may call it.
func (t *Task) Logger(op *Operator) *slog.Logger {
	log, ok := t.loggers.Load(op)
	if !ok {
		log, _ = t.loggers.LoadOrStore(op, t.Log.With("operator", op.String()))
	}
	return log.(*slog.Logger)
}
