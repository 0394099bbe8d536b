package coro

import (
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"time"
)

// ErrStopped is the error of a coroutine or a future that was started during or after the scheduler's shutdown.
var ErrStopped = errors.New("coroutine scheduler has stopped")

// ErrGoexit is the error of a coroutine or a future whose function called runtime.Goexit, as testing.T.FailNow does.
var ErrGoexit = errors.New("function called runtime.Goexit")

// PanicError is the error of a coroutine or a future whose function panicked.
type PanicError struct {
	Value any    // what was given to panic
	Stack []byte // of the goroutine that panicked, as debug.Stack formats it
}

func (e *PanicError) Error() string { return fmt.Sprintf("panic: %v", e.Value) }

// Unwrap returns the panic's value if it is an error.
func (e *PanicError) Unwrap() error {
	err, _ := e.Value.(error)
	return err
}

// recoverInto is deferred around a function of the caller. Unless *returned says that the function returned, it sets *err to what ended it.
func recoverInto(returned *bool, err *error) {
	if *returned {
		return
	}
	switch v := recover(); v.(type) {
	case nil: // panic(nil) gives a value, too, so this can only be Goexit
		*err = ErrGoexit
	case unwinding:
		// suspend has set *err.
	default:
		*err = &PanicError{Value: v, Stack: debug.Stack()}
	}
}

// unwinding is the panic that unwinds a coroutine by force.
type unwinding struct{}

func (unwinding) Error() string { return "the coroutine is unwound, as its scheduler ends" }

// StuckError is the error of Run if coroutines or calls did not end within the grace period. They are still running or waiting.
type StuckError struct {
	Grace time.Duration
	Names []string // of coroutines, each with its state, and of calls; sorted
}

func (e *StuckError) Error() string {
	return fmt.Sprintf("%d did not end within %v after they were cancelled: %s", len(e.Names), e.Grace, strings.Join(e.Names, ", "))
}
