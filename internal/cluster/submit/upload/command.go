package upload

import (
	"context"
	"errors"
	"fmt"
	"time"

	"fletch/internal/base/coord/jobid"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/cluster/plugins"
	"fletch/internal/cluster/submit/describe"
	"fletch/internal/driver/rerun"
)

// CancelWait is how long a submitter that is interrupted waits for the end of the job that it has cancelled.
const CancelWait = 10 * time.Second

// Command submits the jobs that one command needs: see package rerun.
type Command struct {
	Cluster Cluster
	Config  describe.Config
	// Program is the file that the workers run. It differs from Config.Executable if they have another platform.
	Program string
	Known   Known
	// ID is the ID of the command's own job. Default: a new one for each try.
	ID string
	// RunID and Checkpoints are as in client.Submission.
	RunID, Checkpoints string
	// Repairs says that the command has --redo or --rebuild. It joins no job, because that may have the faulty code.
	Repairs bool
	// Warn gets warnings for people. It is needed only with a RunID.
	Warn func(warnings ...string)
	// Add submits a job.
	Add func(id string, job Job) error
	// Await waits for a job that finishes an earlier run, and returns an error unless it has succeeded: see rerun.Command.
	Await func(id string) error
	// Join reports whether the cluster has a job with this ID that is a try of the command's run and has not ended.
	Join func(id string) bool
	// Waiting is told for people which job the command waits for. It may be nil.
	Waiting func(reason string)
}

// Submit sends the plugin and the program, and returns the ID of the job that it has added or joined. With an error, it
// returns the ID of the latest job that it may have added, if there is one.
func (c *Command) Submit(ctx context.Context) (id string, err error) {
	if !c.Known.Final {
		if c.Config.Verified, err = plugins.FileVersion(c.Config.Path); err != nil { // send verifies it before the job is described
			return "", err
		}
	}
	sent, err := c.send(ctx)
	if err != nil {
		return "", err
	}
	timesDir := c.timesDir(ctx, sent.Description)
	err = rerun.Command(ctx, func(t rerun.Try) error {
		job, err := c.jobOf(ctx, sent, t, timesDir)
		if err != nil {
			return err
		}
		if id = c.ID; id == "" || t.Finishes {
			id = jobid.New(job.Graph.Job)
		}
		err = c.add(ctx, id, job)
		switch busy, is := errors.AsType[*plan.BusyError](err); {
		case is && busy.Same && !t.Finishes && !c.Repairs && c.Join(busy.Job):
			id, err = busy.Job, nil
		case is:
			id = ""
		case err == nil && t.Finishes:
			err = c.Await(id)
		}
		return err
	}, func(busy *plan.BusyError) {
		if c.Waiting != nil {
			c.Waiting(busy.Error())
		}
	})
	return id, explainMissingInput(ctx, err)
}

// timesDir returns the plan.RunSpec.TimesDir of the command's jobs. It may be relative.
func (c *Command) timesDir(ctx context.Context, job *describe.Description) string {
	if c.RunID == "" || !job.UsesTime {
		return ""
	}
	dir, warnings := rerun.TimesDir(job.Graph, c.Checkpoints, func(age time.Duration) (*plan.Graph, error) {
		config := c.Config
		config.Submitted, config.Stderr = job.Graph.Submitted-int64(age), nil
		earlier, err := describe.Job(ctx, config)
		if err != nil {
			return nil, err
		}
		return earlier.Graph, nil
	})
	if ctx.Err() == nil {
		c.Warn(warnings...)
	}
	return dir
}

// jobOf returns the job for a try.
func (c *Command) jobOf(ctx context.Context, job Job, t rerun.Try, timesDir string) (_ Job, err error) {
	if t.Submitted != 0 {
		config := c.Config
		config.Submitted = t.Submitted
		if job.Description, err = describe.Job(ctx, config); err != nil {
			return job, &DescribeError{err}
		}
	}
	job.Description = new(*job.Description)
	job.Graph = new(*job.Graph)
	// The client fills in the rest.
	job.Graph.Run = &plan.RunSpec{Finishes: t.Finishes, TimesDir: timesDir, Backdated: t.Submitted != 0}
	return job, nil
}

// add submits a job, and sends its files again if the cluster has lost them.
func (c *Command) add(ctx context.Context, id string, job Job) error {
	for sentAgain := false; ; sentAgain = true {
		if !c.Known.Final { // so the plugin that is described is the one that is sent
			if now, err := plugins.FileVersion(c.Config.Path); err != nil || now != c.Config.Verified {
				return fmt.Errorf("%s changed while it was being read: try again when it is complete", c.Config.Path)
			}
		}
		err := c.Add(id, job)
		if _, gone := errors.AsType[*api.NotFound](err); !gone || sentAgain { // masters that are short of space keep an upload only briefly
			return err
		}
		if _, err := c.send(ctx); err != nil {
			return err
		}
	}
}
