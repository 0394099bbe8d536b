package engine

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"time"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/call"
	"fletch/engine/internal/operator/held"
	"fletch/engine/internal/operator/sorting"
	"fletch/internal/base/data/clone"
	"fletch/internal/base/plan"
)

// Call applies a function that waits for a service to each record, many records at once. It returns the results in the
// order of the input, and the records whose calls have failed for good. See docs/guide/calls.md.
//
// The record is the request. It must hold everything that determines the answer, because equal records share one call,
// one saved result and one IdempotencyKey. f runs on many goroutines at once, and must return when its context ends. If
// it returns an error, it is called again after a pause: see Final and RetryAfter.
//
// If the failures reach no output, the first one fails the job, unless it can be quarantined or CallOptions.MaxFailed
// allows it. In a job that reads only what is new, MaxFailed does not, because no later run would read the record
// again.
//
// A panic in f fails the request for good, and a warning gives its location. Retries and pauses are logged at most once
// a minute.
//
// # Failures that reach an output
//
// A failure reaches an output if the job quarantines it, or if operators lead from the failures to an output, even a
// Filter that drops it. A checkpoint, a broadcast or a total that is used as a side input does not count.
//
// Named and incremental runs commit the output of the failures first. A retry that computes only the other outputs
// again skips it, so a failure that may be new fails the job, unless it is quarantined. With CallOptions.Saved and the
// same Version, earlier failures are recognised and may recur.
//
// # Tests
//
// Each local.Collect runs the job again for one dataset. To collect both, set CallOptions.MaxFailed, and set Saved to a
// temporary directory.
func Call[T, U any](in Dataset[T], f func(ctx context.Context, request T) (U, error), opts CallOptions[T]) (Dataset[U], Dataset[Failure[T]]) {
	copyRequest, copyResult := clone.Of(reflect.TypeFor[T]()), clone.Of(reflect.TypeFor[U]())
	each := func(ctx context.Context, request unsafe.Pointer, _ int) (unsafe.Pointer, error) {
		result, err := f(ctx, clone.With(copyRequest, *(*T)(request)))
		if err == nil {
			result = clone.With(copyResult, result)
		}
		return unsafe.Pointer(&result), err
	}
	results, failures := in.d.call("Call", callOf[T, U](each, 1, &opts), opts.untyped(), f != nil)
	return Dataset[U]{d: results}, Dataset[Failure[T]]{d: failures}
}

// CallBatch is Call for a function that takes up to n requests at once, and returns one result for each, in the same order. If a call fails
// for good, all its requests do. Concurrency and rate limits count calls, and a call weighs as much as its requests together. A batch
// ends before it would weigh more than a limit's Rate. A limit can't have a key.
func CallBatch[T, U any](
	in Dataset[T], n int, f func(ctx context.Context, requests []T) ([]U, error), opts CallOptions[T],
) (Dataset[U], Dataset[Failure[T]]) {
	copyRequests, copyResults := clone.Of(reflect.TypeFor[[]T]()), clone.Of(reflect.TypeFor[[]U]())
	some := func(ctx context.Context, first unsafe.Pointer, n int) (unsafe.Pointer, error) {
		results, err := f(ctx, clone.With(copyRequests, unsafe.Slice((*T)(first), n)))
		if err == nil {
			results = clone.With(copyResults, results)
		}
		if err == nil && len(results) != n {
			err = Final(fmt.Errorf("the function returned %d results for %d requests: it must return one for each", len(results), n))
		}
		return unsafe.Pointer(unsafe.SliceData(results)), err
	}
	results, failures := in.d.call("CallBatch", callOf[T, U](some, n, &opts), opts.untyped(), f != nil)
	return Dataset[U]{d: results}, Dataset[Failure[T]]{d: failures}
}

// Failure is a request whose call has failed for good, with the text of its last error.
type Failure[T any] struct {
	Request T
	Error   string
}

// Final marks an error of a Call's function as one that no retry can fix. It returns nil if err is nil.
func Final(err error) error {
	if err == nil {
		return nil
	}
	return &call.Error{Err: err, Final: true}
}

// RetryAfter marks an error of a Call's function as the service's request to slow down. All calls that share a rate
// limit with this one pause for d, in the whole cluster. If the call has limits with a key, only those pause. If it has
// no limit, the operator pauses. The call is then made again, which does not count as an attempt. It fails for good
// once it has been told to wait for more than an hour in all.
//
// A request that the service keeps refusing while others succeed stops pausing them, and fails alone. If the service
// refuses all calls for more than an hour, or says that it will, the job fails; with a key, only the requests of that
// key do. RetryAfter returns nil if err is nil.
//
// Some services refuse a request that can never succeed, such as one larger than the quota. Return [Final] for it if
// you can recognise it. Otherwise it fails about a minute after the other calls have ended, or after an hour if it is
// among the last 16 calls and none of them succeeds. With CallOptions.Saved, each task remembers up to 100 such
// requests, which pause no other calls in later runs.
func RetryAfter(err error, d time.Duration) error {
	if err == nil {
		return nil
	}
	return &call.Error{Err: err, After: max(d, call.MinPause)}
}

// IdempotencyKey returns 32 hexadecimal digits that identify the call whose context ctx is, or an empty string for
// another context. They follow from the request and from CallOptions.Name and Version, so they are the same in every
// attempt and in every job. Without a Name they depend on the job's name and on the number of operators before the
// Call, and the job warns. The key of a batch follows from all its requests: see IdempotencyKeys.
//
// Adding a Name changes all keys, so do it when no request needs repeating. A key depends on the instants in a request,
// but not on their zones. Requests that differ only in a zone have one key, but each gets its own call, unless a result
// is saved for the request in UTC.
func IdempotencyKey(ctx context.Context) string { return call.Key(IdempotencyKeys(ctx)) }

// IdempotencyKeys returns the key of each request of a CallBatch. Prefer them to the key of the batch if the service allows it, because a
// later attempt leaves out the requests whose results are saved, and so makes other batches.
func IdempotencyKeys(ctx context.Context) []string { return call.Keys(ctx) }

func callOf[T, U any](f call.Func, batch int, opts *CallOptions[T]) *call.Operator {
	c := &call.Operator{Func: f, Batch: batch, Request: reflect.TypeFor[T](), Result: reflect.TypeFor[U](), Failure: reflect.TypeFor[Failure[T]]()}
	for _, l := range opts.Limits {
		limit := call.Limit{Name: l.Name, Rate: l.Rate, Per: cmp.Or(l.Per, time.Second)}
		if l.Key != nil {
			key := isolated(l.Key)
			limit.Key = func(request unsafe.Pointer) string { return key(*(*T)(request)) }
		}
		if l.Weight != nil {
			weight := isolated(l.Weight)
			limit.Weight = func(request unsafe.Pointer) int { return weight(*(*T)(request)) }
		}
		c.Limits = append(c.Limits, limit)
	}
	return c
}

// call adds the operators of a Call. The stage that makes the calls lies between two shuffles. So its tasks do not depend on how the input
// is divided, and nothing before or after it makes it run again: no sample, no second pass, no search for failing records.
//
//	in --+--> requests --> the calls --+--> results  --> check
//	     |                             +--> failures --> check
//	     +--> count                    +--> tally
//
// The count lets the calls' tasks number the requests, to restore their order. The tally lets the checks see all failures.
func (in dataset) call(name string, c *call.Operator, opts CallOptions[struct{}], isGiven bool) (results, failures dataset) {
	opts.setDefaults()
	_, wrongResult := exec.TypeOf(c.Result)
	// The service may answer a task that runs again differently. With plan.Varies, everything that has read the earlier answers starts over.
	requests := in.exchange(name, call.RequestType(c.Request), plan.Varies, plan.Shuffle{Partitioning: plan.ByHash, Partitions: opts.Tasks}, nil)
	count := in.gather(name+".count", reflect.TypeFor[call.Count](), plan.KeepsOrder)
	requests.require(isGiven, "the function is nil")
	opts.check(requests, c)

	c.Node, c.Count, c.Requests, c.Counts = requests.node, count.node, requests.typ, count.typ
	operators := requests.node - in.job.spares // services have stored idempotency keys with this number
	c.Name, c.Version = cmp.Or(opts.Name, fmt.Sprintf("%s/%d", in.job.name, operators)), opts.Version
	c.Unnamed, c.Timeout, c.Attempts, c.MaxFailed = opts.Name == "", opts.Timeout, opts.Attempts, opts.MaxFailed
	c.MaxAge, c.Submitted = opts.MaxAge, func() time.Time { return in.job.submitted }
	op := requests.withOptions(fmt.Sprintf("%q %q", opts.Name, opts.Version)).op()
	op.Moved, op.Out, op.Calls = requests.typ.Schema(), call.OutcomeType(), &plan.Calls{Concurrency: opts.Concurrency, Saved: opts.Saved}
	op.Write, op.Pull, count.op().Write = c.WriteRequests, c.Run, c.WriteCount
	op.Covers = exec.WholeInput(c.Request) // the rows have numbers, which depend on the order of a join

	tally := requests.gather(name+".tally", reflect.TypeFor[call.Tally](), plan.KeepsOrder)
	tally.op().Write, tally.op().Sides = c.WriteTally, []int{count.node}
	count.op().Role, tally.op().Role = plan.RoleBookkeeping, plan.RoleBookkeeping
	c.Tally, c.Tallies = tally.node, tally.typ
	results = requests.answers(name+".results", c, c.Result, false, wrongResult)
	failures = requests.answers(name+".failures", c, c.Failure, true, nil)
	c.Results, c.Failures = results.node, failures.node
	in.job.calls = append(in.job.calls, c)
	return results, failures
}

// answers adds the operators that bring the results of calls, or their failures, back into the order of the input.
func (in dataset) answers(name string, c *call.Operator, typ reflect.Type, failures bool, wrong error) dataset {
	numbered := in.exchange(name, exec.NumberedType(typ), plan.KeepsOrder, plan.Shuffle{Partitioning: plan.ByRange, Ordered: true}, nil, wrong)
	op := numbered.op()
	op.Moved, op.Sides = numbered.typ.Schema(), []int{c.Count}
	if failures {
		op.Role = plan.RoleCallFailures
	}
	op.Write = func(t *exec.Task, port exec.Port, partitions int) exec.Stream {
		return c.WriteAnswers(t, numbered.node, port, partitions, numbered.typ, failures)
	}
	op.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		return sorting.Sort(t, numbered.node, src, numbered.typ, held.Order{Key: call.ByNumber}, to)
	}
	out := numbered.narrow(in.op().Op+".check", typ, plan.KeepsOrder, nil, func(t *exec.Task, out dataset, to exec.Stream) exec.Stream {
		return c.Check(t, out.node, numbered.typ, out.typ, to)
	})
	out.op().Role, out.op().Sides = plan.RoleBookkeeping, []int{c.Tally}
	return out
}
