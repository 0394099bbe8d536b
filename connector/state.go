package connector

import (
	"time"

	"fletch/engine/exec"
	"fletch/internal/base/coord/lease"
	"fletch/internal/base/plan"
)

// Effect is what a sink's commit does to the records of earlier jobs.
type Effect = plan.Effect

// The effects of a sink.
const (
	Appends  = plan.Appends  // they stay, so writing a record twice doubles it
	Upserts  = plan.Upserts  // they stay, except those with the key of a new record
	Replaces = plan.Replaces // they are removed
)

// Change replaces a value that a sink stores for the engine, if that is still the expected one.
type Change struct {
	// Key has up to 200 letters, digits and the characters . _ -. Each destination has its own keys.
	Key string
	// Old is the expected value, and New the next one, of up to 128 MiB. An empty value means that the key has none.
	Old, New []byte
	// Run identifies the run whose records CommitWith commits, as JOB/NAME. It is empty in Save, and if the try
	// that has staged the records has not recorded it.
	Run string
	// Redo says which earlier records CommitWith replaces. It is nil in an ordinary run, or if the sink lacks CheckRedo.
	Redo *Redo
}

// ErrConflict is what Save and CommitWith return, or wrap, if the stored value is not Change.Old. They must have changed nothing.
var ErrConflict = exec.ErrConflict

// Lease says that a job still needs what it has staged.
type Lease struct {
	// Term is how long the job must have stopped renewing before another one may remove what it has staged. Measure it with the clock of
	// the destination, never with those of two machines.
	Term time.Duration
	// Process names the process that runs the job, for ProcessEnded. It is empty for a cluster's job.
	Process string
	// Decided says that the job's commit is decided. From then on only Cleanup may remove what is staged, whatever later calls say.
	Decided bool
}

// ProcessEnded reports whether Lease.Process has certainly ended. That can be seen only on its own machine.
func ProcessEnded(process string) bool { return lease.Ended(process) }

// ErrNotStaged is what Commit returns, or wraps, if the staged data of a receipt is missing. It is Permanent. A later run then computes the
// records again.
var ErrNotStaged = Permanent(exec.ErrNotStaged)
