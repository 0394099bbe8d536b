package exec

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// OperatorError is a failure of a job's code: in which operator, and at which record.
type OperatorError struct {
	Op       string // the operator with its file and line
	Position string // of the record; empty if there was no current record
	Record   string // the beginning of the record, as JSON if possible
	Group    string // instead of Position and Record, where a function of many records was
	Err      error
	Stack    []byte // of a panic
	Refused  bool   // the record can't be encoded as it is, or fails the check of its sink

	ofRecord bool // the function worked on the results of one record, and maybe of others
}

func (e *OperatorError) Error() string {
	where := e.Op
	if e.Position != "" {
		where += ", at the record " + e.Position
	}
	if e.Record != "" {
		where += " (" + e.Record + ")"
	}
	if e.Group != "" {
		where += ", " + e.Group
	}
	return fmt.Sprintf("%s: %v", where, e.Err) // fmt survives an Error method that panics
}

func (e *OperatorError) Unwrap() error { return e.Err }

// Frames returns the part of a panic's stack that is the job's code, with two lines per frame: the calls between the panic and
// the engine that called the code. It is empty if there was no panic.
func (e *OperatorError) Frames() string {
	// The stack begins with a line about the goroutine. Each frame follows with a line for the call and one for its place.
	lines := strings.Split(string(e.Stack), "\n")
	panicked := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, "panic(") })
	if panicked < 0 {
		return ""
	}
	var frames strings.Builder
	for i := panicked + 2; i+1 < len(lines) && !isEngine(lines[i]); i += 2 {
		call, place := lines[i], strings.TrimSpace(lines[i+1])
		if strings.HasPrefix(call, "runtime.") { // such as runtime.panicIndex
			continue
		}
		if arguments := strings.LastIndexByte(call, '('); arguments > 0 {
			call = call[:arguments]
		}
		place, _, _ = strings.Cut(place, " +0x")
		frames.WriteString("  " + call + "\n      " + place + "\n")
	}
	return frames.String()
}

// isEngine reports whether a call is in a package that calls a job's code.
func isEngine(call string) bool {
	return strings.HasPrefix(call, "fletch/engine.") || strings.HasPrefix(call, "fletch/engine/")
}

// PanicError is a panic of user code.
type PanicError struct{ Value any }

func (e *PanicError) Error() string { return fmt.Sprintf("panic: %v", e.Value) }

// Unwrap returns the panic's value if that is an error.
func (e *PanicError) Unwrap() error {
	err, _ := e.Value.(error)
	return err
}

// ErrGoexit means that user code has ended its goroutine.
var ErrGoexit = errors.New("the function called runtime.Goexit (as t.Fatal does); return an error from Process instead")
