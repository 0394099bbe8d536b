// Package connector makes sources and sinks of systems other than files: databases, services, queues. A Source plans splits and reads them. A
// Sink has a two-phase commit, so that its records appear exactly once, however often tasks and steps are repeated.
//
// The functions of a connector are ordinary Go code. They may block, run on their own goroutines and in any process of the job, and must
// return soon after their context ends. They are tried again after an error, unless Permanent has marked it.
//
// docs/guide/connectors.md is the guide, and package connectortest checks a connector.
//
// # Retries
//
// Errors that are not [Permanent] are handled as follows:
//
//   - After Read or Write, the task gets 9 attempts, with pauses of 23 seconds in all.
//   - Plan, Advance and Begin are retried for 3 seconds on a cluster, and not in one process. After a lost plan, Plan
//     is retried for 2 minutes.
//   - An error of Plan, Begin or Commit that is marked with [RolledBack] is retried for an hour.
//   - Commit is retried for an hour on a cluster, or 5 minutes in one process. The job then fails, and reports that the
//     output may be published. So it does after a panic in Commit, or a permanent error that follows an unknown
//     outcome.
//   - Cleanup is retried for a day on a cluster, or 30 seconds in one process.
//
// After [ErrNotStaged], a later run computes the records again, unless an earlier try may have appended them.
// Quarantining records after [ErrBadRecord] needs a file output.
//
// Plan also runs for --explain. On a cluster it runs on a worker, and fletch submit waits up to 5 seconds for its
// errors. Save needs no Begin, and may be called every 5 seconds. Cleanup must also remove staged data that has no
// receipt, and may remove the marker of a commit. A job with a position refuses a sink whose Effect is Replaces.
//
// # A design for databases
//
//   - Plan opens a snapshot, and puts its name and a key range in each split. Read returns [ErrPlanLost] if the
//     snapshot is gone. Without snapshots, read only rows that no longer change.
//   - Begin creates a staging table for the id, and Write tags each row with its attempt. The receipt holds the
//     attempt, the row count, and something that tells this table from one that a late Begin has created again.
//   - Commit is one transaction: lock the staging table, return if it has the marker, copy the winning attempts' rows,
//     check their count, and add the marker. Wait only briefly for locks, and mark errors before COMMIT with
//     [RolledBack].
//   - Cleanup drops the staging table with its marker.
//   - Save uses UPDATE ... WHERE value = old, or INSERT for a new key, on a table with a unique key.
package connector

import (
	"fletch/engine"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/plan"
)

// Permanent marks an error that another try would not fix, such as a missing table or a wrong password. It returns nil if err is nil.
func Permanent(err error) error { return fault.WithClass(fault.Permanent, err) }

// RolledBack marks an error of Plan, Begin or Commit after which the call has certainly changed nothing, although a later one may succeed. An
// example is a lock that it could not get in time. The engine shows the error, and tries again for an hour. Meanwhile the job can be cancelled,
// even during its commit. RolledBack returns nil if err is nil.
func RolledBack(err error) error { return exec.RolledBack(err) }

// attach makes the job's latest operator a connector.
func attach(job *engine.Job, name string, concurrency int) *exec.Operator {
	ops := job.Program()
	op := ops[len(ops)-1]
	op.Connector = &plan.Connector{Name: name, Concurrency: concurrency}
	return op
}
