package worker

import (
	"context"
	"sync"
	"time"

	"fletch/internal/base/files/publish"
	"fletch/internal/base/sys/confine"
	"fletch/internal/cluster/api"
)

// Jobs stage their outputs anywhere in the file systems of the worker's user, and at any time. So the leader tells all workers of each job that
// begins, and they hide its staging directories from the executors of the other jobs.

// stage records a job's staging directories, and hides them.
func (a *agent) stage(m *api.StagingOrder) {
	var dirs []string
	for sink, path := range m.GetOutputs() {
		if dir, ok := publish.Directory(string(path)); ok {
			dirs = append(dirs, publish.StagingDirectory(publish.OutputID(m.GetJob(), int(sink)), dir))
		}
	}
	a.staging[m.GetJob()] = dirs
	a.hideFromOthers(m.GetJob())
}

// hideFromOthers hides what a job has staged from the executors of other jobs.
func (a *agent) hideFromOthers(job string) {
	for c := range a.children {
		if c.job != nil && c.job.order.GetJob() != job {
			c.hiding.Put(a.staging[job])
		}
	}
}

// hideStaging hides the staging directories of all other jobs from an executor that has just got its job.
func (a *agent) hideStaging(c *child) {
	var all []string
	for _, jobs := range []map[string][]string{a.staging, a.staged} {
		for id, dirs := range jobs {
			if id != c.job.order.GetJob() {
				all = append(all, dirs...)
			}
		}
	}
	c.hiding.Put(all)
}

// hideWait is how long a job waits for the file system of another job's output, whose server may be down.
const hideWait = 2 * time.Second

// startHiding hides what the loop asks for, until stop is called. The masker is nil unless the executor runs in namespaces.
func (c *child) startHiding(w *Worker) (masker *confine.Masker, stop func(), err error) {
	if c.hasInit {
		if masker, err = confine.NewMasker(); err != nil {
			return nil, nil, err
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	var hiding sync.WaitGroup
	hiding.Go(func() { c.hide(ctx, w, masker) })
	return masker, func() {
		cancel()
		if masker != nil {
			masker.Close() //nolint:errcheck // it only carries orders, and their receiver has ended
		}
		hiding.Wait()
	}, nil
}

func (c *child) hide(ctx context.Context, w *Worker, masker *confine.Masker) {
	for first := true; ; {
		lists := c.hiding.Wait(ctx)
		if len(lists) == 0 {
			return
		}
		for _, dirs := range lists {
			if masker != nil && len(dirs) > 0 {
				if err := masker.Hide(dirs, hideWait); err != nil && ctx.Err() == nil {
					w.config.Log.Warn("a job may see what another one has staged", "error", err)
				}
			}
			if first {
				first = false
				close(c.hidden)
			}
		}
	}
}
