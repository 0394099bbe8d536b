// Package fault defines the classes of failures. An error's class determines how it is handled. Errors keep their class when
// they are wrapped. Messages are never parsed to find it.
package fault

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
)

// Class determines how a failure is handled.
type Class uint8

// The classes. If an error has several, the outermost counts.
const (
	// Retryable is a transient failure of this machine. Another attempt may succeed. It is the class of every error
	// that has no other.
	Retryable Class = iota
	// Interrupted means that the process which did the work was killed from outside: by hand, or because others used up
	// the memory. Another attempt may succeed. A task may have more of these failures than of Retryable.
	Interrupted
	// User is a failure of the job's code or input. It fails the job once a task has used up its attempts.
	User
	// FetchFailed means that a producer's output is gone or damaged. The producer runs again, and the reader is not
	// blamed.
	FetchFailed
	// Cancelled means that the work was ended on request.
	Cancelled
	// Fenced means that the sender has outdated knowledge: its term, epoch or attempt was replaced.
	Fenced
	// Permanent is a failure that no further attempt can fix, such as an output directory that already exists. It fails
	// the job at once.
	Permanent
)

var names = [...]string{"retryable", "interrupted", "user", "fetch failed", "cancelled", "fenced", "permanent"}

// String returns the class as messages and JSON show it.
func (c Class) String() string {
	if int(c) < len(names) {
		return names[c]
	}
	return "unknown"
}

// classified gives an error a class and keeps its text.
type classified struct {
	error
	class Class
}

func (e *classified) Unwrap() error { return e.error }

// WithClass returns err with class c, or nil if err is nil.
func WithClass(c Class, err error) error {
	if err == nil {
		return nil
	}
	return &classified{error: err, class: c}
}

// Permanentf formats an error like fmt.Errorf, and gives it the class Permanent.
func Permanentf(format string, args ...any) error {
	return WithClass(Permanent, fmt.Errorf(format, args...))
}

// ClassOf returns the class of err. The end of a context is Cancelled. An expired deadline is not, because nothing
// requested it.
func ClassOf(err error) Class {
	var e *classified
	switch {
	case errors.As(err, &e):
		return e.class
	case errors.Is(err, context.Canceled):
		return Cancelled
	default:
		return Retryable
	}
}

// ofMachine marks an error and keeps its text and class.
type ofMachine struct{ error }

func (e *ofMachine) Unwrap() error { return e.error }

// OfMachine marks err as caused by something that this machine lacks and another one may have, such as a mounted file
// system. The work then goes to another machine. If there is none, the error's class counts. It returns nil if err is
// nil.
func OfMachine(err error) error {
	if err == nil {
		return nil
	}
	return &ofMachine{err}
}

// IsOfMachine reports whether OfMachine has marked err, or an error that it wraps.
func IsOfMachine(err error) bool {
	_, ok := errors.AsType[*ofMachine](err)
	return ok
}

// IsDiskFull reports whether err, which must have class Retryable, means that the disk of this process is full.
func IsDiskFull(err error) bool {
	is := func(full syscall.Errno) bool { return errors.Is(err, full) }
	return ClassOf(err) == Retryable && !IsOfMachine(err) && slices.ContainsFunc([]syscall.Errno{syscall.ENOSPC, syscall.EDQUOT, syscall.EROFS}, is)
}

// stop marks an error and keeps its text.
type stop struct{ error }

func (e *stop) Unwrap() error { return e.error }

// Stop marks err as a stop: the job has changed nothing, because its outputs can't prove that they would have the right
// rows afterwards. Repeating the command does not help, so the class is Permanent. It returns nil if err is nil.
func Stop(err error) error {
	if err == nil {
		return nil
	}
	return &stop{WithClass(Permanent, err)}
}

// Stopf formats an error like fmt.Errorf, and marks it with Stop.
func Stopf(format string, args ...any) error { return Stop(fmt.Errorf(format, args...)) }

// IsStop reports whether Stop has marked err, or an error that it wraps.
func IsStop(err error) bool {
	_, ok := errors.AsType[*stop](err)
	return ok
}
