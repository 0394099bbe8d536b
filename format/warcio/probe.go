package warcio

import (
	"fletch/engine"
	"fletch/format/internal/lines"
	"fletch/internal/driver/probe"
)

// Open implements probe.Format.
func (o *options) Open(r *probe.Request) (engine.Reader, error) {
	return newReader(probeTask{r}, &options{types: o.types, lenient: true}, r.Files(), lines.Config{
		Context: r.Context, Chunk: lines.ChunkBytes, MaxLine: probe.MaxLine, Memory: r, Start: probe.Lazily[lines.Block],
	})
}

// probeTask is a task without warnings.
type probeTask struct{ *probe.Request }

func (t probeTask) Reject(file string, offset int64, record []byte, why error) (bool, error) {
	return t.Request.Reject(file, offset, record, why)
}

func (probeTask) Sampled() bool { return true }

func (probeTask) Warn(string) {}

func (probeTask) WarnIfAll(_, _ string) {}
