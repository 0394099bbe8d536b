package leases

import (
	"fmt"
	"io/fs"
)

// ReservedError says that another job is writing an output. It matches fs.ErrExist.
type ReservedError struct {
	Holder string // the job's id, as given to publish.Stage
	Output string // the output's path
	// Owner is what runs the job, such as "process 17 on host a". It is empty for a cluster, and once any process may commit the job.
	Owner string
	// Remove is what has to go if the owner no longer exists. It is empty if the job's lease can expire.
	Remove string
	// Pinned means that the job is about to commit several outputs, so that it is not taken over.
	Pinned bool
}

func (e *ReservedError) Error() string {
	const abandon = "give it up with fletch runs abandon (add --id if fletch runs list shows its run)"
	switch {
	case e.Pinned:
		return fmt.Sprintf("job %s keeps output %s for a commit to several outputs: wait until it ends; "+
			"if it has failed, repeat its command, or %s", e.Holder, e.Output, abandon)
	case e.Remove == "" && e.Owner == "":
		return fmt.Sprintf("job %s is writing output %s: wait until it ends, or choose another output", e.Holder, e.Output)
	case e.Remove == "":
		return fmt.Sprintf("job %s, %s, is writing output %s: wait until it ends, or choose another output", e.Holder, e.Owner, e.Output)
	case e.Owner == "":
		return fmt.Sprintf("job %s of a cluster is writing output %s: wait until it ends, cancel it, or choose "+
			"another output; if its cluster no longer exists, %s", e.Holder, e.Output, abandon)
	}
	return fmt.Sprintf("job %s, %s, is writing output %s: wait until it ends, or choose another output; "+
		"if the process no longer exists, %s", e.Holder, e.Owner, e.Output, abandon)
}

// Is makes errors.Is match fs.ErrExist.
func (*ReservedError) Is(target error) bool { return target == fs.ErrExist }
