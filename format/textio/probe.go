package textio

import (
	"context"

	"fletch/engine"
	"fletch/format/internal/input"
	"fletch/format/internal/lines"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
)

// Open implements probe.Format.
func (*options) Open(r *probe.Request) (engine.Reader, error) {
	return newProbeReader(r), nil
}

func newProbeReader(r *probe.Request) *reader {
	return newReader(r.Context, r.Files(), probe.MaxLine, r, probe.Lazily[lines.Block])
}

// Head is input.Head, for the users of package probe.
func (*options) Head(ctx context.Context, in plan.FileRange, n int) (text []byte, stored int64, err error) {
	return input.Head(ctx, in, n)
}
