// Package call runs the operator Call, whose function waits for a service. Requests are shuffled by their keys, which are hashes, and each
// task owns a range of keys (requests.go). A task works in two phases:
//
//  1. It groups its requests with the saved results of its range, passes on those that it finds, and puts the other requests into a backlog,
//     in the order of their keys (saved.go). Only this phase needs a seat in the memory pool.
//  2. It starts a goroutine for each call (dispatch.go, retry.go, limits.go, refusals.go), and passes on the outcomes as they come. The
//     goroutines save their results (saver.go).
//
// The next stage sorts the outcomes into the order of the input (answers.go), so no call waits for an earlier one. It also checks how many
// have failed (tally.go).
//
// The package knows no protocol and no storage. The job's function makes the calls, and the task provides the rate limits and an
// exec.SavedStore. What is stored: docs/format/saved.md.
package call
