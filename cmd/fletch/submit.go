package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"time"

	"github.com/urfave/cli/v2"

	"fletch/client"
	"fletch/cmd/fletch/config"
	"fletch/cmd/fletch/launch"
	"fletch/cmd/fletch/userdir"
	"fletch/fault"
	"fletch/internal/auth/mask"
	"fletch/internal/plan"
	"fletch/internal/submit/describe"
	"fletch/internal/submit/rerun"
	"fletch/internal/submit/upload"
	"fletch/internal/text/terminal"
	"fletch/local"
	"fletch/master/state"
	"fletch/plugins"
	"fletch/report"
)

// submitSettings say how a job should run.
type submitSettings struct{ client.Submission }

// maxFailedValue is the config.Value of --max-failed-records.
type maxFailedValue struct{ to *submitSettings }

func (v maxFailedValue) Set(text string) (err error) {
	v.to.MaxFailedRecords, v.to.MaxFailedShare, err = plan.ParseMaxFailed(text)
	return err
}

func (s *submitSettings) section() config.Section {
	return config.Section{Name: "submit", Settings: []config.Setting{
		{Name: "partitions", Usage: "make `N` partitions at each shuffle (default: by the input's size)", Value: config.Count(&s.Partitions, 1, plan.MaxPartitions)},
		{Name: "split-size", Usage: "let each task read `SIZE` of the input files (default: by the input's size)", Value: config.Size(&s.SplitBytes, plan.MinSplitBytes, plan.MaxSplitBytes)},
		{Name: "max-line", Usage: "refuse lines of text that are longer than `SIZE` (default: 16MiB)", Value: config.Size(&s.MaxLineBytes, 1, 1<<30)},
		{Name: "deadline", Usage: "fail the job if it has not ended after `DURATION`", Value: config.Duration(&s.Deadline, time.Millisecond)},
		{Name: "priority", Usage: "set the priority to `N`, from -10 to 10: each step doubles the job's part of its user's share (default: 0)", Value: config.Count(&s.Priority, -state.MaxPriority, state.MaxPriority)},
		{Name: "single-attempts", Usage: "turn off speculation: never start a second attempt of a slow task", Value: config.Switch(&s.SingleAttempts)},
		{Name: "max-failed-records", Usage: "quarantine up to `N` records or files that fail, or a share such as 0.1% (default: 0)", Value: maxFailedValue{s}},
		{Name: "overwrite", Usage: "replace outputs that exist, when the job has succeeded", Value: config.Switch(&s.Overwrite)},
		{Name: "lease", Usage: "let another run take over if this one has stopped for `DURATION` (default: 30s)", Value: config.Duration(&s.Lease, plan.MinLease)},
		{Name: "max-new-files", Usage: "with OnlyNewFiles: read at most `N` files (default: all)", Value: config.Count(&s.MaxNewFiles, 1, math.MaxInt32)},
		{Name: "max-new-bytes", Usage: "with OnlyNewFiles: read at most `SIZE`, but at least one file (default: all)", Value: config.Size(&s.MaxNewBytes, 1, 1<<60)},
		{Name: "recompute", Usage: "discard the staged records that an output has refused, and compute them again", Value: config.Switch(&s.Recompute)},
		{Name: "cancel-on-interrupt", Usage: "cancel the job after Ctrl-C or SIGTERM", Value: config.Switch(&s.CancelWithContext)},
		{Name: "resume", Usage: "skip the work that the checkpoints of a failed run make unnecessary", Value: config.Switch(&s.Resume)},
		{Name: "checkpoints", Usage: "keep the job's checkpoints in `DIR` (default: beside its first output)", Value: config.Text(&s.Checkpoints)},
		{Name: "keep-checkpoints", Usage: "keep the checkpoints when the job has succeeded", Value: config.Switch(&s.KeepCheckpoints)},
		{Name: "adopt", Usage: "record the input that stops a run as consumed, without reading it", Value: config.Switch(&s.Adopt)},
		{Name: "reread", Usage: "read input whose records the outputs may already have, instead of stopping",
			Value: config.Switch(&s.Reread)},
	}}
}

// detachJSON is what fletch submit --detach --json prints.
type detachJSON struct {
	ID       string   `json:"id"`
	Warnings []string `json:"warnings,omitempty"`
}

func submitCommand() *cli.Command {
	var s submitSettings
	var v viewer
	var detach bool
	return clientCommand(&cli.Command{
		Name:      "submit",
		Usage:     "run a job on a cluster",
		ArgsUsage: jobArguments,
		Flags:     environmentFlags(),
		Description: `JOB is the directory of a job's package, or a plugin FILE.so that fletch build made. A package is
built as a plugin first. Flags before JOB are those of Fletch, listed below. Flags after JOB are
those of the job. All workers must see the inputs and outputs under the same names.
On the workers, the job has only the variables, secrets and files that the flags below give it.

Progress and errors go to standard error. After Ctrl-C the job continues, unless
--cancel-on-interrupt is set, and the command prints how to return to it. The exit code is 0 if
the job succeeded, 1 if it failed, 2 if the command line is wrong, 3 if no leading master was
found, 5 if the job was cancelled, and 130 after Ctrl-C.

Example:
  fletch submit ./examples/wordcount --input 'books/*.txt' --output counts`,
	},
		func(ctx context.Context, c *cli.Context, cluster *client.Client) error {
			if !c.Args().Present() {
				return usagef("the job is missing: name its directory, as in fletch submit ./examples/wordcount\n\nsee fletch submit --help")
			}
			if err := checkID(c); err != nil {
				return err
			}
			if err := rerun.CheckRepair(s.RunID, s.Redo, s.Rebuild); err != nil {
				return usagef("%w", err)
			}
			if s.Profile = v.profile != ""; s.Profile {
				if detach {
					return usagef("--profile is written when the job has ended, and --detach does not wait for that: leave out one of them")
				}
				if err := checkProfile(v.profile); err != nil {
					return err
				}
			}
			if !v.quiet {
				s.Waiting = func(reason string) { fmt.Fprintf(c.App.ErrWriter, "waiting: %s\n", terminal.Line(reason)) }
			}
			v.cancels = s.CancelWithContext
			id, err := s.submit(ctx, c, cluster, &v)
			switch {
			case err != nil:
				return err
			case detach && v.json:
				return printJSON(c.App.Writer, detachJSON{ID: id, Warnings: v.warned})
			case detach:
				_, err := fmt.Fprintln(c.App.Writer, id)
				return err
			case !v.quiet:
				fmt.Fprintf(c.App.ErrWriter, "job %s\n", id)
			}
			return v.follow(ctx, c, cluster, id)
		}, s.section(), v.section(), config.Section{Settings: []config.Setting{
			// FLETCH_ID names a master or a worker, and is set in their containers.
			{Name: "id", Variable: "FLETCH_RUN_ID", Usage: "give the run a `NAME`, so that repeating the command writes no record twice", Value: config.Checked(&s.RunID, plan.CheckRunID)},
			{Name: "redo", Usage: "compute the run --id again from its inputs, and replace its rows",
				Value: config.Switch(&s.Redo)},
			{Name: "rebuild", Usage: "replace all rows of an incremental job's outputs, from all its input",
				Value: config.Switch(&s.Rebuild)},
			{Name: "profile", Usage: "write a CPU profile of the job to `FILE`, which go tool pprof reads", Value: config.Text(&v.profile)},
			{Name: "detach", Usage: "print the job's ID and do not wait for the job", Value: config.Switch(&detach), FlagOnly: true},
		}})
}

// submit builds and submits the job that the arguments name, and returns its ID, or that of the job that it joins.
func (s *submitSettings) submit(ctx context.Context, c *cli.Context, cluster *client.Client, v *viewer) (id string, err error) {
	env, err := environmentOf(c)
	if err != nil {
		return "", err
	}
	out := s.Submission
	out.Args, out.User, out.Env, out.Secrets, out.Files = c.Args().Tail(), userName(), byName(env.variables), byName(env.secrets), env.files
	job, release, err := builtJob(ctx, c, v.quiet)
	if err == nil {
		files := describe.Config{Executable: job.Program, Path: job.Plugin, Args: out.Args, Env: env.process(), Mask: mask.New(env.secrets), Stderr: c.App.ErrWriter}
		known := upload.Known{Final: job.Final, PluginSum: userdir.PluginSum, ProgramSum: func() (string, error) { return programSum(job) }}
		command := commandOf(ctx, c, cluster, out, v)
		command.Config, command.Known = files, known
		if id, err = command.Submit(ctx); err != nil && id == "" { // the cluster may have refused a file because its cached sum is wrong
			userdir.ForgetSums()
		}
	}
	const check = "%w\n\nfletch job status %s  shows whether the cluster has the job"
	undescribed, _ := errors.AsType[*upload.DescribeError](err)
	switch {
	case err == nil:
	case ctx.Err() != nil && id == "":
		err = fmt.Errorf("%w: nothing was submitted", context.Cause(ctx))
	case ctx.Err() != nil && s.CancelWithContext && cancelSubmitted(ctx, cluster, id):
		err = fmt.Errorf("%w: job %s was cancelled", context.Cause(ctx), id)
	case ctx.Err() != nil:
		err = fmt.Errorf(check, context.Cause(ctx), id)
	case undescribed != nil:
		err = describeError(c, undescribed.Err)
	case id != "" && errors.As(err, new(*client.NoLeaderError)):
		err = fmt.Errorf(check, err, id)
	}
	return id, errors.Join(err, release())
}

// commandOf returns the command for a submission, without the job's files.
func commandOf(ctx context.Context, c *cli.Context, cluster *client.Client, s client.Submission, v *viewer) *upload.Command {
	say := func(format, id string) {
		if !v.quiet {
			fmt.Fprintf(c.App.ErrWriter, format, terminal.Line(id))
		}
	}
	command := &upload.Command{Cluster: cluster, RunID: s.RunID, Checkpoints: s.Checkpoints, Waiting: s.Waiting}
	command.Repairs = s.Redo || s.Rebuild
	command.Warn = func(warnings ...string) { v.warn(c.App.ErrWriter, warnings) }
	command.Add = func(id string, job upload.Job) error {
		s.ID, s.Graph, s.Plugin, s.Program, s.Protocol = id, job.Graph, job.Plugin, job.Program, job.Protocol
		warnings, err := cluster.Submit(ctx, s)
		command.Warn(warnings...)
		return err
	}
	command.Await = func(id string) error {
		say("job %s finishes the commit of an earlier run\n", id)
		j, err := cluster.Watch(ctx, id, nil)
		command.Warn(j.Warnings...)
		if err == nil && j.State == report.Failed {
			return fault.WithClass(fault.Permanent, fmt.Errorf("job %s: %s", id, j.Error))
		} else if err == nil && j.State != report.Succeeded {
			return fmt.Errorf("job %s was %s", id, j.State)
		}
		for _, note := range j.Notes { // they say how old the data is, which matters even with --quiet
			fmt.Fprintln(c.App.ErrWriter, terminal.Line(note))
		}
		return err
	}
	command.Join = func(id string) bool {
		j, err := cluster.Job(ctx, id)
		joins := err == nil && j.RunID == s.RunID && !client.Ended(j.State)
		if joins {
			say("joining job %s, which is a try of the same run\n", id)
		}
		return joins
	}
	return command
}

// cancelSubmitted cancels a job after an interrupt, and reports whether that has worked.
func cancelSubmitted(ctx context.Context, cluster *client.Client, id string) bool {
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), upload.CancelWait)
	defer stop()
	j, err := cluster.Cancel(ctx, id, userName())
	return err == nil && j.State == report.Cancelled
}

// describeError returns the command's error for a job that could not describe itself.
func describeError(c *cli.Context, err error) error {
	if errors.Is(err, flag.ErrHelp) {
		return exitCode(local.ExitDone)
	}
	if usage, ok := errors.AsType[*describe.UsageError](err); ok {
		return &launch.UsageError{Err: misplaced(c, usage.Err)}
	}
	if _, why := plugins.Preflight(c.Args().First(), ""); errors.Is(why, plugins.ErrDamaged) {
		return why // it names the user's file, not the unpacked copy
	}
	if f, ok := errors.AsType[interface {
		error
		Frames() string
	}](err); ok && f.Frames() != "" {
		return fmt.Errorf("%w\n%s", err, f.Frames())
	}
	return err
}
