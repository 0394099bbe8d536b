package attempt

import (
	"context"
	"fmt"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/files/readnotes"
)

// watchFiles returns a context that turns doubts about input files into warnings. Of the pointers it names only the
// first, because a repository may have thousands.
func (a *attempt) watchFiles(r *run) context.Context {
	return readnotes.WatchDoubts(r.task.Context, func(doubt error) {
		if exec.DamageOf(doubt) == nil {
			a.pointer.CompareAndSwap(nil, &doubt)
			doubt = *a.pointer.Load()
		}
		if root := r.job.Program[r.stage.Root]; !r.task.Sampled {
			r.task.Warnings.Add(root.ID, fmt.Sprintf("%v: %v", root, doubt))
		}
	})
}

// explain adds the pointer that the attempt has read to a failure that it may have caused.
func (a *attempt) explain(err error) error {
	pointer, class := a.pointer.Load(), fault.ClassOf(err)
	if pointer == nil || class != fault.User && class != fault.Permanent {
		return err
	}
	return fmt.Errorf("%w\n%w", *pointer, err)
}
