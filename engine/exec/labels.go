package exec

import (
	"context"
	"log/slog"
	"runtime/pprof"
)

// label attributes the next samples of a profile to the operator of a node.
func (t *Task) label(node int) {
	if !t.Profile {
		return
	}
	if t.labels[node] == nil {
		if t.labels == nil {
			t.labels = map[int]context.Context{}
		}
		t.labels[node] = pprof.WithLabels(t.Context, pprof.Labels("operator", t.program[node].String())) //nolint:fatcontext // each is made once, from the task's
	}
	t.profiled = node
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
