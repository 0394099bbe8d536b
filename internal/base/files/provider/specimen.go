package provider

import (
	"bytes"
	"context"
)

// specimenKey is the key of a specimen in a context.
type specimenKey struct{}

// WithSpecimen returns a context in which OpenRange opens a text in memory, whatever file it is asked for. Fletch's
// formats read such a specimen without a task, and without their conditions.
func WithSpecimen(ctx context.Context, text []byte) context.Context {
	return context.WithValue(ctx, specimenKey{}, specimen{bytes.NewReader(text)})
}

// HasSpecimen reports whether a context comes from WithSpecimen.
func HasSpecimen(ctx context.Context) bool { return ctx.Value(specimenKey{}) != nil }

// specimen is a File in memory.
type specimen struct{ *bytes.Reader }

func (specimen) Close() error { return nil }
