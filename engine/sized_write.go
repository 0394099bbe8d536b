package engine

import (
	"reflect"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/sequence"
	"fletch/internal/base/plan"
)

// toSizedFiles writes files with a size, a number of rows or a count, whichever tasks have made their records. The records are kept until all
// are counted, and stay in columns from there on.
func (in dataset) toSizedFiles(typ reflect.Type, sink anySink) {
	kept := in.keep(sink.Op, typ, in.columns(sink.Codec).Checked(sink.Check))
	// Its readers choose their partitions themselves, so they have it as a side input.
	kept.op().Pull = func(*exec.Task, exec.Source, exec.Stream) error { return nil }
	files := &sequence.Files{Sequence: kept.counted(sink.Op)}
	sides := []int{kept.node, files.Counts}
	if sink.Location.FileBytes > 0 {
		// A format need not write the same bytes twice, so all files start over if the result is lost. That is why only one task holds it.
		spans := kept.gather(sink.Op+".measure", reflect.TypeFor[sequence.Span](), plan.Varies)
		starts := spans.gather(sink.Op+".cut", reflect.TypeFor[int64](), plan.KeepsOrder)
		op := spans.op()
		op.Sides, op.Write, op.Pull, op.Out = sides, atEnd(files.Measure), files.Cut, starts.typ
		files.Spans, files.SpanType, files.Starts, files.StartType = spans.node, spans.typ, starts.node, starts.typ
		sides = []int{kept.node, files.Counts, starts.node}
	}
	files.Sink = kept.toParts(typ, sink).op()
	// All workers must cut the files alike, so they take the numbers of the submission.
	files.Sink.Given = []uint64{uint64(sink.Location.FileBytes), uint64(sink.Location.FileRows), uint64(sink.Location.Files)}
	files.Sink.Sides, files.Sink.Write = sides, atEnd(files.Write)
}

// atEnd returns the writing side of an operator that gets no records, and does its work at the end of each run.
func atEnd(work func(*exec.Task, exec.Port) error) func(*exec.Task, exec.Port, int) exec.Stream {
	return func(t *exec.Task, port exec.Port, _ int) exec.Stream {
		return exec.Stream{Finish: func() error { return work(t, port) }}
	}
}
