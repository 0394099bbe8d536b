package client

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"fletch/fault"
	"fletch/internal/base/auth/mask"
	"fletch/internal/cluster/api"
	"fletch/internal/cluster/plugins"
	"fletch/internal/cluster/submit/describe"
	"fletch/internal/cluster/submit/upload"
	"fletch/internal/driver/rerun"
	"fletch/report"
)

// Run submits the job in a file that fletch build has made, and waits for its end. It fills in the Graph, Plugin and Program of s,
// and its ID if that is empty. The error is nil only if the job has succeeded. fault.IsStop recognises a stop.
//
// If another job is a try of the run s.RunID, Run joins it, and returns that job. It waits for other runs of the job, and finishes one that has
// failed during its commit. Such an extra job gets a new ID, and the returned Job includes its warnings.
// With Redo or Rebuild, it waits for the other try instead of joining it.
//
// If ctx ends first, the job continues, unless s.CancelWithContext is set. The returned Job has its ID, for Watch or Cancel, whenever it may have
// been submitted.
func (c *Client) Run(ctx context.Context, file string, s Submission) (Job, error) {
	id, warnings, err := c.submitFile(ctx, file, s)
	var j Job
	submitted := err == nil
	if submitted {
		j, err = c.await(ctx, id)
	}
	if s.CancelWithContext && ctx.Err() != nil && id != "" && !Ended(j.State) {
		ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), upload.CancelWait)
		defer stop()
		_, refused := c.Cancel(ctx, id, s.User) // a job whose commit is decided goes on
		switch last, why := c.await(ctx, id); {
		case !Ended(last.State):
			err = errors.Join(err, refused)
		case submitted: // otherwise it may have finished another run
			j, err = last, why
		}
	}
	warnings.Add(j.Warnings...)
	j.ID, j.Warnings = id, warnings
	if !submitted && fault.IsStop(err) { // the cluster has refused the job, so it has no report
		j.Error = err.Error()
		j.Stopped = true
	}
	return j, err
}

// await waits for a job's end. The error is nil only if the job has succeeded.
func (c *Client) await(ctx context.Context, id string) (Job, error) {
	j, err := c.Watch(ctx, id, nil)
	if err == nil && j.State != report.Succeeded {
		err = fmt.Errorf("job %s has %s: %s", id, map[bool]string{true: "failed", false: "been cancelled"}[j.State == report.Failed], j.Error)
	}
	if j.Stopped {
		err = fault.Stop(err)
	}
	return j, err
}

func (c *Client) submitFile(ctx context.Context, file string, s Submission) (id string, warnings rerun.Warnings, err error) {
	env, err := s.environment()
	if err != nil {
		return "", nil, err
	}
	dir, err := os.MkdirTemp("", "fletch-job-")
	if err != nil {
		return "", nil, fmt.Errorf("%w: set TMPDIR to a writable directory", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	config := describe.Config{Executable: filepath.Join(dir, "program"), Path: filepath.Join(dir, "job.so"), Args: s.Args}
	program, err := unpack(file, &config)
	if err != nil {
		return "", nil, err
	}
	secrets := api.Strings(env.GetSecrets())
	config.Env, config.Mask = append(api.Strings(env.GetVariables()), secrets...), mask.New(secrets)
	known := upload.Known{Final: true, ProgramSum: func() (string, error) { return program, nil }}
	command := upload.Command{Cluster: c, Config: config, Program: config.Executable, Known: known, ID: s.ID}
	command.Runs = rerun.Command{RunID: s.RunID, Checkpoints: s.Checkpoints, Waiting: s.Waiting}
	command.Repairs = s.Redo || s.Rebuild
	command.Add = func(id string, job upload.Job) error {
		s.ID, s.Graph, s.Plugin, s.Program = id, job.Graph, job.Plugin, job.Program
		texts, err := c.Submit(ctx, s)
		warnings.Add(texts...)
		return err
	}
	command.Await = func(id string) error {
		j, err := c.await(ctx, id)
		warnings.Add(j.Warnings...)
		if j.State == report.Failed {
			return fault.WithClass(fault.Permanent, err)
		}
		return err
	}
	command.Join = func(id string) bool {
		j, err := c.Job(ctx, id)
		return err == nil && j.RunID == s.RunID && !Ended(j.State)
	}
	id, err = command.Submit(ctx)
	return id, warnings, err
}

// unpack writes the plugin in a file, and the program that opens it, to the paths of a configuration. It returns the program's SHA-256.
func unpack(file string, to *describe.Config) (program string, err error) {
	packed, err := plugins.OpenPacked(file)
	if err != nil {
		return "", err
	}
	defer packed.Close()
	if !packed.HasProgram() {
		return "", fmt.Errorf("%s does not have the program that opens it: make it with fletch build", file)
	}
	if err := packed.CheckPlatform(); err != nil {
		return "", err
	}
	if err := errors.Join(packed.Plugin(to.Path), packed.Program(to.Executable)); err != nil {
		return "", fmt.Errorf("unpack %s: %w", file, err)
	}
	return packed.ProgramSum(), nil
}
