package engine

import (
	"errors"
	"runtime/debug"
	"sync"
	"time"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/plan/jobflags"
)

// errExited is the error if a job's function ended its goroutine.
var errExited = errors.New("the function called runtime.Goexit (as t.Fatal does); return an error instead")

// untraced is held while a time applies to anyGoroutine.
var untraced sync.Mutex

// DeclareAt is Declare for a job that was submitted at another time: see Job.Submitted. Jobs that other goroutines make meanwhile keep their
// own times, provided that the function calls NewJob itself, or in a goroutine that it starts directly.
func DeclareAt(declare func(args []string) (*Job, error), args []string, submitted time.Time) (*Job, error) {
	submitted = submitted.Round(0).UTC()
	job, err := Declare(func(args []string) (*Job, error) {
		self, _ := goroutineIDs()
		defer setSubmission(self, submitted)()
		return declare(args)
	}, args)
	if job != nil {
		job.declare = declare
	}
	if err != nil || job.submitted.Equal(submitted) {
		return job, err
	}
	if !job.readTime.Load() {
		return job.At(submitted)
	}
	// The job was made by a goroutine that can't be traced to the function.
	untraced.Lock()
	defer untraced.Unlock()
	defer setSubmission(anyGoroutine, submitted)()
	return Declare(declare, args)
}

// Declare calls a job's function. If the function panics or ends by runtime.Goexit, Declare returns an error of class fault.User. It
// returns the function's own error unchanged.
func Declare(declare func(args []string) (*Job, error), args []string) (job *Job, err error) {
	var line jobflags.CommandLine
	ended := make(chan struct{}) // closed when the call has ended
	go func() {
		defer close(ended)
		err = fault.WithClass(fault.User, &exec.OperatorError{Op: "Job", Err: errExited})
		defer func() {
			if v := recover(); v != nil {
				err = fault.WithClass(fault.User, &exec.OperatorError{Op: "Job", Err: &exec.PanicError{Value: v}, Stack: debug.Stack()})
			}
		}()
		line = jobflags.Watch(args, func(args []string) { job, err = declare(args) })
	}()
	<-ended
	if err == nil && job == nil {
		err = fault.WithClass(fault.User, errors.New("the function Job returned neither a job nor an error"))
	}
	if job != nil {
		job.declare, job.line = declare, line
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
	return DeclareAt(j.declare, j.line.Args, submitted)
}
