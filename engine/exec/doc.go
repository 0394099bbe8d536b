// Package exec runs the operators of one stage on one split or one partition. A Source yields record batches. They are decoded
// to Go values, which pass through the operators of the stage as nested function calls, a Vector at a time. At the end of each path a
// Port takes batches again. A source may skip the rows that a join would drop: see Stream.Wants.
//
// Operators know their records by a Type, and their keys and values as offsets. Only the loops that call a job's functions are generic.
//
// This package is the core that all operators use, with the simple ones, such as Map, Filter and FlatMap. Those that hold data or wait are in
// the packages below engine/internal/operator, which it does not import. It knows no files, sockets or jobs: package worker/attempt plugs in
// the sources and ports. Everything in one Task runs on one coroutine. Nothing here is safe for concurrent use unless its comment says so.
//
// Read task.go and vector.go first. Then follow a record: program.go and linker.go connect the operators of a stage, pull.go decodes batches,
// narrow.go and output.go transform vectors, and write.go and encoder.go make batches again.
//
// Operators that keep records take memory from the task's share before they do (memory.go). If the share refuses, they spill.
//
// # Ownership
//
// A function of the job may change the record that it gets, and may use the memory of its results again. So the linker
// traces who else uses the slices, maps and pointers' targets of each node's records (ownership.go):
//
//   - An operator that passes them to a function (Operator.Changes) gets copies if they are Lent.
//   - An operator that holds records after Consume encodes them at once, or copies them, unless they are Owned: see
//     Task.Borrows, Collect and Encoder.AddInput.
//   - A function that may be called several times for one record, such as the key of a sort, always gets a copy.
//
// The linker's answer is the worst case: a vector says if its records are copies (Vector.Owned).
// Flat records need none of this, and a chain of functions with one reader each copies nothing.
//
// # Views
//
// A string in a record is a view of a batch, of a dictionary, or of a larger string that a function has made. A slice shares its array with
// the other records of its vector. So a Go value may keep far more in memory than its own size, and after a selective filter each value keeps
// another batch. An operator that keeps Go values after the call of Consume follows one of these rules:
//
//   - Values that wait for a full vector are copied to columns, or folded, when the task calls dropViews. It does so before it reads a batch,
//     and after each BatchBytes of results or spilled records. Collect and Encoder do this.
//   - A table of accumulators takes all bytes that Task.Views has counted since it was empty from the task's share.
//   - Other values are copied, as keys are, or the operator holds their whole batches and has taken the memory for these.
//
// Memory that is used again for the next vector is cleared unless that is sure to overwrite it: see vectorBuffer. The task does not see what a
// function allocates without returning it, such as a large string of which it returns a small part.
//
// # Errors
//
// Operators do not return errors through user code. An error below a record unwinds the run: it is a panic of an unexported
// type, which Program.Run recovers. Program.Run also recovers panics of user code, and notices calls of runtime.Goexit. This package is not an API.
package exec
