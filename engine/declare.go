package engine

import (
	"errors"
	"runtime/debug"
	"sync/atomic"
	"time"

	"fletch/engine/exec"
	"fletch/fault"
)

// errExited is the error if a job's function ended its goroutine.
var errExited = errors.New("the function called runtime.Goexit (as t.Fatal does); return an error instead")

// declaredAt is the time that DeclareAt was given, while it runs. NewJob reads it there, because a job's function can't pass it on.
var declaredAt atomic.Pointer[time.Time]

// submission returns when the job that is being made was submitted.
func submission() time.Time {
	if at := declaredAt.Load(); at != nil {
		return *at
	}
	return time.Now().Round(0).UTC()
}

// DeclareAt is Declare for a job that was submitted at another time: see Job.Submitted. A process must not call it for two jobs at once.
func DeclareAt(declare func(args []string) (*Job, error), args []string, submitted time.Time) (*Job, error) {
	submitted = submitted.Round(0).UTC()
	declaredAt.Store(&submitted)
	defer declaredAt.Store(nil)
	return Declare(declare, args)
}

// Declare calls a job's function. If the function panics or ends by runtime.Goexit, Declare returns an error of class fault.User. It
// returns the function's own error unchanged.
func Declare(declare func(args []string) (*Job, error), args []string) (job *Job, err error) {
	ended := make(chan struct{}) // closed when the call has ended
	go func() {
		defer close(ended)
		err = fault.WithClass(fault.User, &exec.OperatorError{Op: "Job", Err: errExited})
		defer func() {
			if v := recover(); v != nil {
				err = fault.WithClass(fault.User, &exec.OperatorError{Op: "Job", Err: &exec.PanicError{Value: v}, Stack: debug.Stack()})
			}
		}()
		job, err = declare(args)
	}()
	<-ended
	if err == nil && job == nil {
		err = fault.WithClass(fault.User, errors.New("the function Job returned neither a job nor an error"))
	}
	if job != nil {
		job.declare, job.args = declare, args
	}
	return job, err
}

// At returns the job as it was when it was first submitted, for a run that resumes it. If the job's function has asked for the time, At calls
// it again, which takes a job that Declare has made. Otherwise it changes the job and returns it.
func (j *Job) At(submitted time.Time) (*Job, error) {
	switch {
	case !j.readTime.Load():
		j.submitted = submitted.Round(0).UTC()
		return j, nil
	case j.declare == nil:
		return nil, fault.WithClass(fault.Permanent, errors.New("the job has called Submitted, so it has to be made again with the time of its first run: "+
			"pass its function to engine.Declare, and run the job that this returns"))
	}
	return DeclareAt(j.declare, j.args, submitted)
}
