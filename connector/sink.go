package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"reflect"
	"time"
	"unsafe"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// Sink writes records of type T in two phases. Each attempt of a task stages its records where readers don't see them, and returns a receipt
// of type R. When the whole job has succeeded, Commit makes the records of the winning attempts visible.
//
// The argument id names this sink in this job, and attempt one call of Write. Both are unique, and consist of letters, digits and the
// characters . _ -. Begin, Commit and Cleanup may be called more than once for an id, also concurrently and in different processes.
type Sink[T, R any] struct {
	// Name says what is written, such as "table orders". Plans, logs and the dashboard show it, so it must contain no secret.
	Name string

	// Address tells apart destinations that have the same Name, such as the URLs of their databases. A run completes an earlier one's commit only
	// if both are equal. Only a hash of it is stored. It may be empty.
	Address string

	// Effect is what a commit does to the records of earlier jobs.
	Effect Effect

	// Begin checks the destination and creates the place for staged records, before any task runs. If that place exists, it must be kept as it
	// is. Begin may be nil.
	Begin func(ctx context.Context, id string) error

	// Write reads all records, and stages them durably and apart from those of other attempts. It may keep the records. Of the tasks without
	// records, only the first calls it. The receipt is stored as JSON, in up to 4 KiB.
	//
	// If the attempt is stopped, ctx ends, the records end early, and the receipt is not used.
	Write func(ctx context.Context, id, attempt string, records iter.Seq[T]) (R, error)

	// Check returns a function that says why Write would refuse a record. After ErrBadRecord, the task reads its input again and calls that
	// function for each record, to name the failing ones or to quarantine them. The function must not block or keep the record. Check may be nil.
	Check func(ctx context.Context) (func(T) error, error)

	// Commit makes the records of these receipts visible in one atomic action, and no others. Each call for an id gets the same receipts, at
	// least one, in the order of the dataset. If an earlier call has committed them, Commit changes nothing and returns nil. If any receipt's
	// staged data is missing, even an empty one's, it changes nothing and returns ErrNotStaged: usually the call comes from a process that was cut off,
	// and Cleanup has run. A later run may call Commit for an earlier one's id, to finish its commit.
	//
	// A Permanent error says that this call has committed nothing, and fails the job. After any other error Commit is called again, and
	// the outcome counts as unknown unless RolledBack has marked the error.
	Commit func(ctx context.Context, id string, receipts []R) error

	// Cleanup removes all that is staged for the id, but nothing that is committed. It is called after the job has ended, in whatever way, and
	// even if Begin was not. A late call of Commit may overlap with it, and must then commit all records or none. Cleanup
	// may be nil.
	Cleanup func(ctx context.Context, id string) error

	// Load, Save and CommitWith store values for the engine in the destination: the names of runs, the positions of sources, and the records of
	// unfinished runs. Jobs with --id or a position need them. A sink has all three or none.
	//
	// Load returns the value of a key, which is empty if there is none. It changes nothing.
	Load func(ctx context.Context, key string) ([]byte, error)
	// Save makes a change atomically and durably, or returns ErrConflict.
	Save func(ctx context.Context, change Change) error
	// CommitWith is Commit and Save in one atomic action. It need not recognise a repeated call, whose change is in conflict.
	CommitWith func(ctx context.Context, id string, receipts []R, change Change) error

	// Contents says whether the destination has committed records, so that a job can stop if they don't match the
	// stored values. It changes nothing, and returns UnknownContents if it would have to wait or lacks a permission.
	// Contents may be nil, and is called only if the sink has Load.
	Contents func(ctx context.Context) (Contents, error)

	// CheckRedo says that CommitWith honours Change.Redo. It returns a Permanent error if the result would not be exact,
	// as when some of the run's records were deleted, or those of other programs would be lost. It changes nothing. It
	// is called before the job begins, without an id and receipts, and again before any output is committed. CommitWith
	// must repeat the check. If CheckRedo is nil, a run that has appended or upserted records here can't be redone.
	CheckRedo func(ctx context.Context, id string, receipts []R, redo Redo) error

	// Renew is called after Begin, and then several times in each term of the lease until the job ends. It lets a sink find what dead jobs have
	// staged, and remove it in Begin. A late call must create nothing. Renew may be nil.
	Renew func(ctx context.Context, id string, lease Lease) error

	// Concurrency is the most calls of Write that run at once in the whole job. Zero means one for each free slot.
	Concurrency int

	// Err is a mistake in the declaration of the sink, such as a wrong option. It is reported before the job is run or submitted.
	Err error
}

// ErrBadRecord is what Write returns, or wraps, if the destination can't take one of the records. It has an effect only if the sink has Check.
var ErrBadRecord = errors.New("a record is refused")

// Write writes a dataset to a sink. The sinks of a job are committed one after another, in the order in which they were added.
func Write[T, R any](in engine.Dataset[T], sink Sink[T, R]) {
	mistake := checkEncodable("receipt", reflect.TypeFor[R]())
	if sink.Write == nil || sink.Commit == nil {
		mistake = errors.New("the sink needs the functions Write and Commit")
	}
	if stores := sink.Load != nil; stores != (sink.Save != nil) || stores != (sink.CommitWith != nil) {
		mistake = errors.New("the sink needs all of the functions Load, Save and CommitWith, or none")
	}
	engine.To(in, engine.Sink[T]{Op: "connector.Write", Location: plan.Location{Path: "connector"}, Err: cmp.Or(sink.Err, mistake), Open: noFiles})
	op := attach(in.Job(), sink.Name, sink.Concurrency)
	op.Sink.Path, op.Connector.Effect, op.Connector.State = sink.Name, sink.Effect, sink.Load != nil
	op.Connector.Address = plan.AddressOf(sink.Address)
	codec, _ := batch.CodecOf[T]() //nolint:errcheck // To reports it
	op.Steps = &exec.Connector{
		Begin: sink.Begin, Commit: sink.commit, Cleanup: sink.Cleanup, Load: sink.Load, Swap: sink.swap,
		Open: func(t *exec.Task, id, attempt string) exec.Transfer {
			return newTransfer(t, op, codec, func(ctx context.Context, records iter.Seq[T]) (string, error) {
				receipt, err := sink.write(ctx, id, attempt, records)
				if sink.Check != nil && errors.Is(err, ErrBadRecord) {
					err = op.BadRecord(err)
				}
				return receipt, err
			})
		},
	}
	op.Steps.For = func(c plan.RunCommit) *exec.Connector { return sink.stepsFor(*op.Steps, c) }
	if sink.Load != nil && sink.Contents != nil {
		op.Steps.Audit = sink.audit
	}
	if sink.Renew != nil {
		op.Steps.Renew = func(ctx context.Context, id string, term time.Duration, process string, decided bool) error {
			return sink.Renew(ctx, id, Lease{Term: term, Process: process, Decided: decided})
		}
	}
	if sink.Check != nil {
		op.CheckInSearch(sink.check)
	}
}

func (s *Sink[T, R]) check(ctx context.Context) (func(unsafe.Pointer) error, error) {
	check, err := s.Check(ctx)
	return func(record unsafe.Pointer) error { return check(*(*T)(record)) }, err
}

func noFiles(*engine.Task, io.Writer) (engine.Writer, error) { return nil, errors.ErrUnsupported }

func (s *Sink[T, R]) write(ctx context.Context, id, attempt string, records iter.Seq[T]) (string, error) {
	receipt, err := s.Write(ctx, id, attempt, records)
	if err != nil {
		return "", err
	}
	text, err := encode("receipt", receipt)
	if len(text) > plan.MaxReceiptBytes {
		err = Permanent(fmt.Errorf("a receipt has %d bytes, and the limit is %d: stage the details with the records", len(text), plan.MaxReceiptBytes))
	}
	return text, err
}

func (s *Sink[T, R]) commit(ctx context.Context, id string, texts []string) error {
	receipts, err := decodeReceipts[R](texts)
	if err != nil {
		return err
	}
	return s.Commit(ctx, id, receipts)
}

func (s *Sink[T, R]) swap(ctx context.Context, id string, texts []string, key string, old, next []byte) error {
	return s.change(ctx, id, texts, Change{Key: key, Old: old, New: next})
}

func (s *Sink[T, R]) change(ctx context.Context, id string, texts []string, change Change) error {
	receipts, err := decodeReceipts[R](texts)
	switch {
	case err != nil:
		return err
	case len(receipts) == 0:
		return s.Save(ctx, change)
	}
	return s.CommitWith(ctx, id, receipts, change)
}

func decodeReceipts[R any](texts []string) (receipts []R, err error) {
	receipts = make([]R, len(texts))
	for i, text := range texts {
		if receipts[i], err = decode[R]("receipt", text); err != nil {
			return nil, err
		}
	}
	return receipts, nil
}
