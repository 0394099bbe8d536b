package call

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"fletch/engine/exec"
)

// tolerate returns an error if the job fails because a call has failed.
func (d *dispatcher) tolerate(c *call) error {
	t := d.task
	p, panicked := errors.AsType[*callPanic](c.err)
	faulted := panicked && p.faulted
	if errors.Is(c.err, errRefused) || exec.IsOfResource(c.err) || faulted { // no request is to blame
		return d.fatal(t, &exec.OperatorError{Err: c.err})
	}
	if d.tolerance == 0 && t.MaxFailed == 0 {
		return d.fatal(t, d.failureOf(c, 0, c.numbers[0][0], fmt.Errorf("%w (%s)", c.err, d.advice(t))))
	}
	// Keys are hashes, so the requests so far are a random sample. By Hoeffding's inequality, chance exceeds this margin once in 10^7 times.
	// Calls that have not ended count as successes, because failures tend to be quicker.
	failed, begun := d.shared.failed.Add(int64(len(c.keys))), d.shared.begun.Load()
	if d.tolerance > 0 && float64(failed) > d.tolerance*float64(begun)+3*math.Sqrt(float64(begun*int64(d.Batch))) {
		return d.fatal(t, &exec.OperatorError{Err: fmt.Errorf("%s: %w", tooManyFailures(failed, fmt.Sprint("a sample of ", begun), d.tolerance), c.err)})
	}
	return nil
}

// warnOfKeys warns once if the function uses idempotency keys that an edit of the job would change.
func (d *dispatcher) warnOfKeys(c *call) {
	if d.Unnamed && !d.warnedOfKeys && c.usesKeys.Load() {
		d.warnedOfKeys = true
		d.task.Warnings.Add(d.Node, fmt.Sprintf("%v: without a Name, the idempotency keys change if the job is renamed or an earlier operator is added or removed: "+
			"set CallOptions.Name when no request has to be repeated, because that changes them too", d.program[d.Node]))
	}
}

// warnOfPanic says where the function has panicked. Among the errors of a service, such a bug would go unnoticed.
func (d *dispatcher) warnOfPanic(err error) {
	if p, ok := errors.AsType[*callPanic](err); ok {
		frames := strings.TrimSpace((&exec.OperatorError{Stack: p.stack}).Frames())
		frames = strings.NewReplacer("\n      ", " at ", "\n  ", ", called by ").Replace(frames) // a warning is one line
		d.task.Warnings.Add(d.Node, fmt.Sprintf("%v: requests have failed because of a panic in %s", d.program[d.Node], frames))
	}
}

// failureOf blames request i of a call.
func (d *dispatcher) failureOf(c *call, i int, number int64, err error) *exec.OperatorError {
	return &exec.OperatorError{
		Op: d.task.Program()[d.Node].String(), Position: fmt.Sprintf("%d of its input", number), Err: err,
		Record: exec.Excerpt(d.request.Interface(c.requests.At(i))),
	}
}

// quarantine quarantines a record whose call has failed. It has no effect downstream yet, so unlike other records it needs no second run.
func (d *dispatcher) quarantine(c *call, i int, number int64) error {
	t := d.task
	failed := exec.NewFailedRecord(exec.IDOf([]byte(c.keys[i])), d.failureOf(c, i, number, c.err), d.request.Interface(c.requests.At(i)))
	failed.Offset = number // orders the lines, whenever the calls have ended
	t.Records++
	if err := t.AddFailed(failed); err != nil {
		return d.fatal(t, &exec.OperatorError{Err: err})
	}
	return nil
}
