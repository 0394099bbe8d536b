package connector

import (
	"context"

	"fletch/engine"
)

type taskKey struct{}

// withTask returns the context of a call of Source.Read.
func withTask(t *engine.Task) context.Context { return context.WithValue(t.Context(), taskKey{}, t) }

// Warn adds a warning to the job's summary, as engine.Task.Warn does. It needs the context of Source.Read, and does nothing with another.
func Warn(ctx context.Context, text string) {
	if t, ok := ctx.Value(taskKey{}).(*engine.Task); ok {
		t.Warn(text)
	}
}

// Alive reports progress while Source.Read emits no record, as engine.Task.Alive does. It needs the context of Source.Read, too.
func Alive(ctx context.Context) {
	if t, ok := ctx.Value(taskKey{}).(*engine.Task); ok {
		t.Alive()
	}
}
