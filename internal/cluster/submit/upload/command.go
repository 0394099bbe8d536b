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
	ID   string
	Runs rerun.Command
	// Repairs says that the command has --redo or --rebuild. It joins no job, because that may have the faulty code.
	Repairs bool
	// Add submits a job.
	Add func(id string, job Job) error
	// Await waits for a job that finishes an earlier run, and returns an error unless it has succeeded: see rerun.Run.
	Await func(id string) error
	// Join reports whether the cluster has a job with this ID that is a try of the command's run and has not ended.
	Join func(id string) bool
}

// Submit sends the plugin and the program, and returns the ID of the job that it has added or joined. With an error, it
// returns the ID of the latest job that it may have added, if there is one.
func (c *Command) Submit(ctx context.Context) (id string, err error) {
	if !c.Known.Final || c.Config.Fits { // send verifies the file before the job is described, or it was just built
		if c.Config.Verified, err = plugins.FileVersion(c.Config.Path); err != nil {
			return "", err
		}
	}
	sent, err := c.send(ctx)
	if err != nil {
		return "", err
	}
	again := c.Config
	again.Stderr = nil // until the first try, so that the probe of the job's time prints nothing
	first := described{own: sent.Description, now: sent.Description}
	first.describe = func(submitted int64) (*describe.Description, error) {
		again.Submitted = submitted
		return describe.Job(ctx, again)
	}
	err = rerun.Run(ctx, c.Runs, first, func(d described, try plan.RunSpec) error {
		again.Stderr = c.Config.Stderr
		job := Job{Description: new(*d.now), Plugin: sent.Plugin, Program: sent.Program}
		job.Graph = new(*job.Graph)
		job.Graph.Run = &try // the client adds the other settings
		if id = c.ID; id == "" || try.Finishes {
			id = jobid.New(job.Graph.Job)
		}
		err := c.add(ctx, id, job)
		switch busy, is := errors.AsType[*plan.BusyError](err); {
		case is && busy.Same && !try.Finishes && !c.Repairs && c.Join(busy.Job):
			id, err = busy.Job, nil
		case is:
			id = ""
		case err == nil && try.Finishes:
			err = c.Await(id)
		}
		return err
	})
	return id, explainMissingInput(ctx, err)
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

// described is a rerun.Job whose function runs in other processes.
type described struct {
	own, now *describe.Description // with the command's time, and with this job's
	describe func(submitted int64) (*describe.Description, error)
}

func (d described) UsesTime() bool { return d.now.UsesTime }

func (d described) Submission() (*plan.Graph, error) { return d.now.Graph, nil }

func (d described) At(submitted time.Time) (_ described, err error) {
	if submitted.UnixNano() == d.own.Graph.Submitted {
		d.now = d.own
	} else if d.now, err = d.describe(submitted.UnixNano()); err != nil {
		return d, &DescribeError{err}
	}
	return d, nil
}

// Match has nothing to check, because At keeps the description with the command's time.
func (described) Match(*plan.Graph) error { return nil }
