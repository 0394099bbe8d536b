package engine

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/internal/callsite"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// Writer encodes the batches of one part of a sink; see exec.Writer.
type Writer = exec.Writer

// Sink describes how records of type T are written. A format, or a user with a new format, passes it to To.
type Sink[T any] struct {
	// Op is the name in plans and messages, such as "csvio.Write".
	Op string
	// Location has the directory that appears when the job has succeeded, and the suffix of the part files in it.
	Location plan.Location
	// Open begins a part, whose bytes go to w. The batches have the schema of Codec, without the columns of Location.By: see FileColumns.
	// With Location.FileBytes, it is also called for files that are only measured.
	Open func(t *Task, w io.Writer) (Writer, error)
	// Codec makes the batches. If it is nil, that of batch.CodecOf does.
	Codec *batch.RowCodec
	// Check may refuse a batch of Codec. The records that it refuses on their own are failed records, which the job may
	// quarantine. It is called concurrently, and may be nil.
	Check func(arrow.Record) error
	// Err is a mistake that the format has found in T or in its options. Job.Err reports it with the operator's line. To reports a type
	// without a codec.
	Err error
}

// To writes a dataset to a sink. A job can have several sinks. They are published one after another when all of the job's work is done,
// each atomically. If one can't be published, because another file has taken its name, the job fails, and the sinks that were published
// before it stay. The path - is standard output, which gets all records as one file, after the other sinks are published.
func To[T any](in Dataset[T], sink Sink[T]) { in.d.to(reflect.TypeFor[T](), anySink(sink)) }

// anySink is a Sink for records of any type.
type anySink = Sink[struct{}]

// columns returns the type of the records with the columns of a codec, which may be nil. It is for the batches of
// sources and sinks, whose times are in UTC.
func (in dataset) columns(codec *batch.RowCodec) *exec.Type {
	if codec == nil {
		return in.typ.InUTC()
	}
	return exec.TypeWith(codec)
}

func (in dataset) to(typ reflect.Type, sink anySink) {
	switch {
	case sink.Location.Table:
		in.toPartitions(typ, sink, ".partitions")
	case sink.Location.Path == plan.Stdio:
		in.toStdout(typ, sink)
	case len(sink.Location.By) > 0:
		in.toPartitions(typ, sink, ".directories")
	case sink.Location.Lists():
		in.toSizedFiles(typ, sink)
	default:
		in.toParts(typ, sink)
	}
}

func (in dataset) toParts(typ reflect.Type, sink anySink) dataset {
	location := sink.Location
	op := &exec.Operator{Kind: plan.Sink, Op: sink.Op, Inputs: []int{in.node}, Sink: &location}
	out := in.job.add(op, typ)
	records := out.columns(sink.Codec).Checked(sink.Check)
	if sink.Err != nil {
		in.job.mistake(op, sink.Err)
	}
	out.require(sink.Open != nil || location.Table, "the sink has no Open function")
	out.require(location.Path != "", "no output directory is given")
	op.Encode = func(t *exec.Task, w io.Writer) (exec.Writer, error) {
		encoder, err := sink.Open(taskOf(t, op), w)
		if err == nil && encoder == nil {
			err = errors.New("its Open returned neither a writer nor an error")
		}
		if s, ok := encoder.(exec.Spiller); ok && err == nil {
			s.SpillTo(t)
		}
		return encoder, err
	}
	op.Write = func(t *exec.Task, port exec.Port, _ int) exec.Stream {
		return exec.Sink(t, op.ID, port, records)
	}
	return out
}

// Only returns a job that computes one dataset and writes it to sink. The new job omits the other sinks of the dataset's job, which is not
// modified.
func Only[T any](in Dataset[T], sink Sink[T]) *Job {
	return in.d.only(reflect.TypeFor[T](), anySink(sink))
}

func (in dataset) only(typ reflect.Type, sink anySink) *Job {
	if in.job == nil {
		panic(fmt.Sprintf("engine: %s (%s) is given the zero value of a dataset", sink.Op, callsite.Caller()))
	}
	job := &Job{name: in.job.name, errs: slices.Clone(in.job.errs), untyped: maps.Clone(in.job.untyped), submitted: in.job.submitted, line: in.job.line, sums: in.job.sums}
	job.calls, job.origins = slices.Clone(in.job.calls), slices.Clone(in.job.origins)
	job.ignoredFlags = slices.Clone(in.job.ignoredFlags)
	job.readTime.Store(true) // its functions would ask the other job, so At must not change only this one
	for _, op := range in.job.ops {
		if op.Kind == plan.Sink { // it becomes a dataset without readers, which is not computed
			unread := *op
			unread.Kind, unread.Sink, unread.Connector = plan.Narrow, nil, nil
			op = &unread
		}
		job.ops = append(job.ops, op)
	}
	in.job = job
	in.to(typ, sink)
	return job
}
