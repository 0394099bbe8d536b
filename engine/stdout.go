package engine

import (
	"reflect"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/internal/base/plan"
)

// toStdout writes a dataset as a single part, which package local prints. Parts can't be printed one after another: each CSV part has a
// header, and each Parquet part a footer. So one task gathers the batches of all others, in their order, and encodes them. That works for
// every format, including those of users.
func (in dataset) toStdout(typ reflect.Type, sink anySink) {
	gathered := in.gather(sink.Op+".gather", typ, plan.KeepsOrder)
	x, records := gathered.op(), gathered.columns(sink.Codec).Checked(sink.Check)
	x.Moved = records.Schema()
	x.Write = func(t *exec.Task, port exec.Port, _ int) exec.Stream {
		return exec.RoundRobin(t, x.ID, port, records, 1)
	}
	x.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		return exec.Rebatch(t, x.Moved, false, to.Batches, func(add func(arrow.Record) error) error { return exec.PullBatches(t, src, add) })
	}
	out := gathered.toBatches(typ, sink)

	const advice = "standard output (-) is one stream, not a directory of files: leave out sink.%s, or name a directory"
	out.require(len(sink.Location.By) == 0, advice, "By")
	out.require(sink.Location.FileBytes == 0, advice, "FileSize")
	out.require(sink.Location.FileRows == 0, advice, "FileRows")
	out.require(sink.Location.Files == 0, advice, "Files")
	if sink.Location.ReplacesPartitions {
		out.require(false, advice, "ReplacePartitions")
	} else {
		out.require(sink.Location.Mode != plan.Append, advice, "Append")
	}
}
