// Package publish makes an output visible as a whole or not at all. Attempts write parts, which wait in a staging
// directory. The commit then renames or swaps that directory, or leaves the work to a Store, which commits by manifest.
// It knows parts, not records. The layout is in docs/format/output.md.
package publish

import (
	"context"
	"fmt"
	"io"
	"regexp"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/partfile"
	"fletch/internal/base/files/tempdir"
	"fletch/internal/base/plan"
)

// Output is one sink of a job. Attempts write parts, each under a different name. Publish makes the parts of the
// winning attempts visible, all at once or not at all. Create may be called by several goroutines at once. Publish and
// Abort may be called by one goroutine, after the writers of all published parts have committed.
type Output interface {
	// Create begins a part of an attempt. The combination of attempt and partition must be unique.
	Create(attempt string, partition int) (*partfile.Writer, error)
	// Publish makes the output from committed parts, in the given order. An empty result still has one part. After a
	// failure, it may be called again with the same parts, and continues where it stopped. It never replaces anything:
	// if something has appeared under the output's name, Publish fails and changes neither that nor the parts. The
	// parts of the quarantine become one file next to the others. An output in memory ignores them. An error wraps
	// ErrPublished or ErrMaybePublished, unless the output is certainly not published. If the location has Consumes,
	// there may be no parts, and Publish fails if another job has consumed files for the output since they were listed.
	Publish(parts []plan.Part, quarantine ...plan.Part) error
	// Abort removes what has not been published. After Publish it does nothing. In a store, it may instead finish a
	// commit that another process could still complete.
	Abort() error
	// ReadQuarantine copies a part of the quarantine that an attempt has committed, and verifies its checksum. The
	// output must not be published yet.
	ReadQuarantine(ctx context.Context, w io.Writer, p plan.Part) error
}

// NewOutput begins an output, which must not exist yet. If the path is mem:<name>, the output stays in the memory of
// this process, and MemParts returns it.
func NewOutput(jobID string, loc plan.Location) (Output, error) {
	if err := checkOutput(jobID, loc); err != nil {
		return nil, err
	}
	if isMemory(loc.Path) {
		return newMemOutput(loc)
	}
	if o, _, err := locate(jobID, loc); err != nil {
		return nil, err
	} else if o != nil {
		return o, o.Reserve(false)
	}
	return newDirOutput(jobID, loc)
}

// OutputID returns the ID under which one sink of a job is written.
func OutputID(job string, sink int) string { return fmt.Sprintf("%s-%d", job, sink) }

// checkOutput validates the arguments of a new output.
func checkOutput(jobID string, loc plan.Location) error {
	if !validName(jobID, maxJobID) || strings.HasSuffix(jobID, tempdir.DeadSuffix) {
		return fault.Permanentf("job id %q: it must have up to %d letters, digits, dots, dashes and underscores, and must not begin with a dot or end in %s",
			jobID, maxJobID, tempdir.DeadSuffix)
	}
	if loc.Path == plan.Stdio {
		return fault.Permanentf("the output - is standard output, which only a job that runs in one process can write: name a directory (if it is named -, write ./-)")
	}
	if !suffixForm.MatchString(loc.Suffix) {
		return fault.Permanentf("output suffix %q: it must be a dot followed by letters, digits and dots", loc.Suffix)
	}
	return nil
}

// The longest names, in bytes. With a suffix, they stay below the limit of 255 for a file name.
const (
	maxJobID   = 100
	maxAttempt = 150
)

var (
	nameForm   = regexp.MustCompile(`^[A-Za-z0-9_-][A-Za-z0-9._-]*$`)
	suffixForm = regexp.MustCompile(`^(\.[A-Za-z0-9]+)*$`)
)

func validName(name string, longest int) bool {
	return len(name) <= longest && nameForm.MatchString(name)
}

// checkPartName validates the arguments of Create.
func checkPartName(attempt string, partition int) error {
	if !validName(attempt, maxAttempt) {
		return fault.Permanentf("attempt %q: it must have up to %d letters, digits, dots, dashes and underscores, and must not begin with a dot", attempt, maxAttempt)
	}
	if partition < 0 {
		return fault.Permanentf("attempt %s: partition %d is negative", attempt, partition)
	}
	return nil
}
