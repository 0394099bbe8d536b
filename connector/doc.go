// Package connector makes sources and sinks of systems other than files: databases, services, queues. A Source plans splits and reads them. A
// Sink has a two-phase commit, so that its records appear exactly once, however often tasks and steps are repeated.
//
// The functions of a connector are ordinary Go code. They may block, run on their own goroutines and in any process of the job, and must
// return soon after their context ends. They are tried again after an error, unless Permanent has marked it.
//
// docs/guide/connectors.md is the guide, and package connectortest checks a connector.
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
