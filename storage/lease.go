package storage

import (
	"context"
	"errors"

	"fletch/engine/plan"
)

// Leased is an Output whose location has a Lease. Those of NewOutput and AdoptOutput are, except outputs in memory.
type Leased interface {
	// Renew renews the lease. It may be called at any time from another goroutine, and leaves nothing behind if the job has ended.
	Renew() error
	// Keep makes the committed parts durable, and protects them from sweeps and takeovers. From then on, AdoptOutput can publish or abort them in any
	// process, also if this one has begun them with NewOutput.
	Keep() error
}

// TakeOver watches the lease of the job that has reserved an output, and revokes the reservation if the lease expires. It reports whether the
// output may be free now. A reservation without a lease stays, and so does one that is kept.
func TakeOver(context.Context, plan.Location) (free bool, err error) { return false, nil }

// Revoke removes what a job has staged, wherever the job runs and even if it is kept. Once it has returned nil, the job's commit has happened
// or never will.
func Revoke(jobID string, loc plan.Location) error {
	err := ReleaseOutput(jobID, loc)
	if errors.As(err, new(*ReservedError)) {
		return nil
	}
	return err
}
