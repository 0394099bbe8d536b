package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"unicode/utf8"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// Source reads records of type T. Values of type S describe its splits, and are stored as JSON.
type Source[T, S any] struct {
	// Name says what is read, such as "table orders". Plans, logs and the dashboard show it, so it must contain no secret.
	Name string

	// Options describes what else selects the records, such as a server and a query. If it changes, a resumed job does not use the checkpoints
	// after the source. Only its hash is stored.
	Options string

	// Plan divides the source into splits, each of which one task reads. It is called before any task runs, and again after ErrPlanLost. All
	// splits together may take 16 MiB. The context lasts until the job has read all splits, or has ended. So Plan may leave something open
	// until then, such as a transaction.
	Plan func(ctx context.Context) ([]Split[S], error)

	// Advance and PlanRange take the place of Plan in a source with a position, which reads only what the job's outputs have not consumed. A
	// position is UTF-8 text of up to 64 KiB that only the source understands, such as offsets in a log. The outputs store it under the source's Name.
	//
	// Advance returns the position up to which a run reads. from is that of the outputs, and empty before the first run. Advance returns from if
	// nothing is new, and may stop early to limit a run.
	Advance func(ctx context.Context, from string) (to string, err error)
	// PlanRange is Plan for the records between two different positions. It must select the same records whenever it is called with them.
	PlanRange func(ctx context.Context, from, to string) ([]Split[S], error)

	// Read passes the records of a split to emit, and stops at emit's first error. emit copies the record, and is not safe for concurrent use.
	//
	// A split may be read several times, also concurrently. Each call must emit the same records, in any order, or return ErrPlanLost. That
	// also holds after the context of Plan has ended, because a job that loses a worker may have to read a split again, and after a process
	// that was stopped has called Release.
	Read func(ctx context.Context, split S, emit func(T) error) error

	// Release frees what a plan holds in another system, such as a cursor. The process that has made the plan calls it once, when the plan
	// is lost, or the job or that process ends, unless it is killed. It has about a second on a cluster, and its error is only logged. Release
	// may be nil.
	Release func(ctx context.Context, splits []S) error

	// Concurrency is the most calls of Read that run at once in the whole job. Zero means one for each free slot.
	Concurrency int

	// Err is a mistake in the declaration of the source, such as a wrong option. It is reported before the job is run or submitted.
	Err error
}

// Split is the part of a source that one task reads.
type Split[S any] struct {
	// Value is what Read gets.
	Value S
	// Bytes estimates the size of the records. The engine chooses the number of partitions and the order of a join's inputs by it.
	Bytes int64
}

// ErrPlanLost is what Read returns, or wraps, if its split can't be read as it was planned: a snapshot or a cursor has expired, for example.
// The engine discards all that came from the source, and plans it again, up to 10 times for a job.
var ErrPlanLost = plan.ErrLost

// Read returns the dataset of a source's records.
func Read[T, S any](job *engine.Job, source Source[T, S]) engine.Dataset[T] {
	mistake := checkEncodable("split", reflect.TypeFor[S]())
	switch positioned := source.Advance != nil || source.PlanRange != nil; {
	case positioned && (source.Advance == nil || source.PlanRange == nil || source.Read == nil || source.Plan != nil):
		mistake = errors.New("a source with a position needs the functions Advance, PlanRange and Read, and not Plan")
	case !positioned && (source.Plan == nil || source.Read == nil):
		mistake = errors.New("the source needs the functions Plan and Read")
	}
	var op *exec.Operator
	codec, _ := batch.CodecOf[T]() //nolint:errcheck // From reports it
	open := func(t *engine.Task, split plan.Split) (engine.Reader, error) {
		return newReader(t, op, codec, func(ctx context.Context, emit func(T) error) error { return source.read(ctx, split, emit) }), nil
	}
	out := engine.From(job, engine.Source[T]{Op: "connector.Read", Options: source.Options, Err: cmp.Or(source.Err, mistake), Open: open})
	op = attach(job, source.Name, source.Concurrency)
	op.Order, op.Steps = plan.LosesOrder, &exec.Connector{Plan: source.plan, Release: source.release}
	if source.Advance != nil {
		op.Source.OnlyNew, op.Steps.Advance, op.Steps.PlanRange = true, source.advance, source.planRange
	}
	return out
}

func (s *Source[T, S]) plan(ctx context.Context) ([]plan.Split, error) {
	return encodeSplits(s.Plan(ctx))
}

func (s *Source[T, S]) advance(ctx context.Context, from string) (string, error) {
	to, err := s.Advance(ctx, from)
	if err == nil && (len(to) > plan.MaxPositionBytes || !utf8.ValidString(to) || to == "" && from != "") {
		err = Permanent(fmt.Errorf("the position after %.100q is %.100q: return 1 to %d bytes of UTF-8", from, to, plan.MaxPositionBytes))
	}
	return to, err
}

func (s *Source[T, S]) planRange(ctx context.Context, from, to string) ([]plan.Split, error) {
	return encodeSplits(s.PlanRange(ctx, from, to))
}

func encodeSplits[S any](splits []Split[S], err error) ([]plan.Split, error) {
	if err != nil {
		return nil, err
	}
	out, total := make([]plan.Split, len(splits)), 0
	for i, split := range splits {
		text, err := encode("split", split.Value)
		if err != nil {
			return nil, err
		}
		if total += len(text) + splitOverhead; total > plan.MaxPlanBytes {
			return nil, Permanent(fmt.Errorf("its %d splits take more than %d MiB: plan fewer or smaller ones", len(splits), plan.MaxPlanBytes>>20))
		}
		out[i] = plan.Split{Opaque: []string{text}, Bytes: max(split.Bytes, 0)}
	}
	return out, nil
}

// splitOverhead is about what a split takes besides its value, in bytes.
const splitOverhead = 32

func (s *Source[T, S]) release(ctx context.Context, splits []plan.Split) (err error) {
	if s.Release == nil {
		return nil
	}
	values := make([]S, len(splits))
	for i := range splits {
		if values[i], err = decode[S]("split", splits[i].Opaque[0]); err != nil {
			return err
		}
	}
	return s.Release(ctx, values)
}

func (s *Source[T, S]) read(ctx context.Context, task plan.Split, emit func(T) error) error {
	for _, text := range task.Opaque {
		split, err := decode[S]("split", text)
		if err == nil {
			err = s.Read(ctx, split, emit)
		}
		if err = cmp.Or(err, context.Cause(ctx)); err != nil {
			return err
		}
	}
	return nil
}
