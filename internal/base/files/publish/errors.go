package publish

import (
	"errors"
	"fmt"
)

// An error of Publish wraps one of these, unless the job has certainly not published the output. A user who takes a published output for a
// failed one runs the job again, and appends its records twice.
var (
	// ErrPublished means that readers see the output, but something has failed after the commit point.
	ErrPublished = errors.New("is published")
	// ErrLeftovers means that the output is complete, and only cleaning up has failed. It wraps ErrPublished.
	ErrLeftovers = fmt.Errorf("%w, but its temporary files are still there", ErrPublished)
	// ErrMaybePublished means that this process can't tell whether the output is published.
	ErrMaybePublished = errors.New("may be published")
)

// ErrNotStaged is wrapped by the error of Publish if the job's staged parts or its reservation are gone, and the output does not have the job's
// commit. No later call can succeed. On a cluster, a machine that lacks the output's file system says the same.
var ErrNotStaged = errors.New("the job's staged records are gone")
