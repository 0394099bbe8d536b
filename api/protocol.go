package api

import (
	"errors"

	"fletch/fault"
)

// Protocol is the version of the messages about a job that clients, masters, agents and executors exchange. A job
// needs it of all of them. It rises when a program of the previous version would misinterpret a message, or drop a
// field that the job's result depends on. See docs/format/executor.md.
const Protocol = 5

// ErrOldProgram means that a job's plugin or static program has a lower protocol.
var ErrOldProgram = fault.WithClass(fault.Permanent, errors.New(
	"the job is built with an earlier version of Fletch: with the current fletch, update the job's copy of Fletch "+
		"(fletch vendor), rebuild the job, and submit it again"))
