// Package exec runs the operators of one stage on one split or one partition. A Source yields record batches. They are decoded
// to Go values, which pass through the operators of the stage as nested function calls, a Vector at a time. At the end of each path a
// Port takes batches again. A source may skip the rows that a join would drop: see Stream.Wants.
//
// Operators know their records by a Type, and their keys and values as offsets. Only the loops that call a job's functions are generic.
//
// The package knows batches and operators, but no files, sockets or jobs: package worker/attempt plugs in the sources and
// ports. Everything in one Task runs on one coroutine. Nothing here is safe for concurrent use unless its comment says so.
//
// Operators that keep records take memory from the task's share before they do. If the share refuses, they spill sorted runs.
// Package hashtable has the table of the keyed operators, package mergesort sorts and merges.
//
// # Errors
//
// Operators do not return errors through user code. An error below a record unwinds the run: it is a panic of an unexported
// type, which Program.Run recovers. Program.Run also recovers panics of user code, and notices calls of runtime.Goexit. This package is not an API.
package exec
