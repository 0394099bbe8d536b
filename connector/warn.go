package connector

import "context"

type warnKey struct{}

// withWarnings returns the context of a call of Source.Read.
func withWarnings(ctx context.Context, warn func(text string)) context.Context {
	return context.WithValue(ctx, warnKey{}, warn)
}

// Warn adds a warning to the job's summary, as engine.Task.Warn does. It needs the context of Source.Read, and does nothing with another.
func Warn(ctx context.Context, text string) {
	if warn, ok := ctx.Value(warnKey{}).(func(string)); ok {
		warn(text)
	}
}
