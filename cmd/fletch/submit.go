package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"time"

	"github.com/urfave/cli/v2"

	"fletch/client"
	"fletch/cmd/fletch/internal/userdir"
	"fletch/fault"
	"fletch/internal/base/auth/mask"
	"fletch/internal/base/auth/storecreds"
	"fletch/internal/base/text/terminal"
	"fletch/internal/cluster/plugins"
	"fletch/internal/cluster/submit/describe"
	"fletch/internal/cluster/submit/upload"
	"fletch/internal/driver/render"
	"fletch/internal/driver/rerun"
	"fletch/local"
	"fletch/report"
)

// detachJSON is what fletch submit --detach --json prints.
type detachJSON struct {
	ID       string   `json:"id"`
	Warnings []string `json:"warnings,omitempty"`
}

// submitter is the command fletch submit. It builds the job, has package upload send it, and shows its progress.
type submitter struct {
	submitSettings
	viewer viewer
	detach bool
}

func submitCommand() *cli.Command {
	s := &submitter{}
	return clientCommand(&cli.Command{
		Name:      "submit",
		Usage:     "run a job on a cluster",
		ArgsUsage: jobArguments,
		Flags:     append(environmentFlags(), staticFlag()),
		Description: `JOB is the directory of a job's package, or a file that fletch build made. A package is built first:
as a plugin, or as a static program if this machine can't build a plugin for the workers or the
module is vendored. Flags before JOB are those of Fletch, listed below. Flags after JOB are
those of the job. All workers must see the inputs and outputs under the same names.
On the workers, the job has only the variables, secrets and files that the flags below give it.

Progress and errors go to standard error. After Ctrl-C the job continues, unless
--cancel-on-interrupt is set, and the command prints how to return to it. The exit code is 0 if
the job succeeded, 1 if it failed, 2 if the command line is wrong, 3 if no leading master was
found, 5 if the job was cancelled, and 130 after Ctrl-C.

Example:
  fletch submit ./examples/wordcount --input 'books/*.txt' --output counts`,
	}, s.run, s.section(), s.viewer.section(), s.runSection())
}

func (s *submitter) run(ctx context.Context, c *cli.Context, cluster *client.Client) error {
	v := &s.viewer
	s.Profile, v.cancels = v.profile != "", s.CancelWithContext
	if err := s.checkUsage(c); err != nil {
		return err
	}
	id, err := s.submit(ctx, c, cluster)
	switch {
	case fault.IsStop(err) && v.json && s.Graph != nil:
		return errors.Join(err, printJSON(c.App.Writer, s.stopped(err)))
	case err != nil:
		return err
	case s.detach && v.json:
		return printJSON(c.App.Writer, detachJSON{ID: id, Warnings: v.warned})
	case s.detach:
		_, err := fmt.Fprintln(c.App.Writer, id)
		return err
	case !v.quiet:
		fmt.Fprintf(c.App.ErrWriter, "job %s\n", id)
	}
	return v.follow(ctx, c, cluster, id)
}

// stopped describes a job that has stopped before the cluster has added it. Like any job that could not start, it has
// no ID.
func (s *submitter) stopped(err error) client.Job {
	j := report.Job{
		Name: s.Graph.Job, RunID: s.RunID, State: report.Failed, Error: err.Error(), Stopped: true,
		Warnings: s.viewer.warned,
	}
	return client.Job{Job: render.WithLists(j), User: s.User, Submitted: time.Unix(0, s.Graph.Submitted).UTC()}
}

// checkUsage finds mistakes in the command line before the build, which may take a minute.
func (s *submitter) checkUsage(c *cli.Context) error {
	if !c.Args().Present() {
		return usagef("the job is missing: name its directory, as in fletch submit ./examples/wordcount\n\n" +
			"see fletch submit --help")
	}
	if err := checkID(c); err != nil {
		return err
	}
	if err := rerun.CheckRepair(s.RunID, s.Redo, s.Rebuild); err != nil {
		return usagef("%w", err)
	}
	if !s.Profile {
		return nil
	}
	if s.detach {
		return usagef("--profile is written when the job has ended, and --detach does not wait for that: " +
			"leave out one of them")
	}
	return checkProfile(s.viewer.profile)
}

// submit builds and submits the job that the arguments name, and returns its ID, or that of the job that it joins.
func (s *submitter) submit(ctx context.Context, c *cli.Context, cluster *client.Client) (id string, err error) {
	env, err := environmentOf(c)
	if err != nil {
		return "", err
	}
	s.Args, s.User = c.Args().Tail(), userName()
	s.Env, s.Secrets, s.Files = storecreds.ByName(env.variables), storecreds.ByName(env.secrets), env.files

	job, release, err := builtJob(ctx, c, cluster, s.viewer.quiet)
	defer func() { err = errors.Join(err, release()) }()
	if err != nil {
		return "", s.explain(ctx, c, cluster, "", err)
	}
	command := s.uploadCommand(ctx, c.App.ErrWriter, cluster)
	command.Program = job.Program
	command.Config = describe.Config{
		Executable: cmp.Or(job.Describer, job.Program),
		Path:       job.Plugin,
		Fits:       job.Fits,
		Args:       s.Args,
		Env:        env.process(),
		Mask:       mask.New(env.secrets),
		Stderr:     c.App.ErrWriter,
	}
	command.Known = upload.Known{
		Final:      job.Final,
		PluginSum:  userdir.PluginSum,
		ProgramSum: func() (string, error) { return programSum(job) },
	}
	if id, err = command.Submit(ctx); err != nil {
		if id == "" {
			userdir.ForgetSums() // the cluster may have refused a file because its cached sum is wrong
		}
		return id, s.explain(ctx, c, cluster, id, err)
	}
	return id, nil
}

// uploadCommand connects package upload with the cluster and the terminal. The result still lacks the job's files.
func (s *submitter) uploadCommand(ctx context.Context, stderr io.Writer, cluster *client.Client) *upload.Command {
	say := func(format, text string) {
		if !s.viewer.quiet {
			fmt.Fprintf(stderr, format, terminal.Line(text))
		}
	}
	if !s.viewer.quiet { // without it, the client does not ask the cluster why it waits
		s.Waiting = func(reason string) { say("waiting: %s\n", reason) }
	}
	return &upload.Command{
		Cluster: cluster,
		Runs:    rerun.Command{RunID: s.RunID, Checkpoints: s.Checkpoints, Waiting: s.Waiting},
		Repairs: s.Redo || s.Rebuild,
		Add: func(id string, job upload.Job) error {
			s.ID, s.Graph, s.Plugin, s.Program = id, job.Graph, job.Plugin, job.Program
			warnings, err := cluster.Submit(ctx, s.Submission)
			s.viewer.warn(stderr, warnings)
			return err
		},
		Await: func(id string) error {
			say("job %s finishes the commit of an earlier run\n", id)
			return s.await(ctx, stderr, cluster, id)
		},
		Join: func(id string) bool {
			j, err := cluster.Job(ctx, id)
			joins := err == nil && j.RunID == s.RunID && !client.Ended(j.State)
			if joins {
				say("joining job %s, which is a try of the same run\n", id)
			}
			return joins
		},
	}
}

// await waits for a job that finishes an earlier run, and returns an error unless it succeeds.
func (s *submitter) await(ctx context.Context, stderr io.Writer, cluster *client.Client, id string) error {
	j, err := cluster.Watch(ctx, id, nil)
	s.viewer.warn(stderr, j.Warnings)
	switch {
	case err == nil && j.Stopped:
		return fault.Stopf("job %s: %s", id, j.Error)
	case err == nil && j.State == report.Failed:
		return fault.WithClass(fault.Permanent, fmt.Errorf("job %s: %s", id, j.Error))
	case err == nil && j.State != report.Succeeded:
		return fmt.Errorf("job %s was %s", id, j.State)
	}
	for _, note := range j.Notes { // they say how old the data is, which matters even with --quiet
		fmt.Fprintln(stderr, terminal.Line(note))
	}
	return err
}

// explain tells the user what has become of a submission that failed or was interrupted, and applies
// --cancel-on-interrupt. The id is empty if the cluster can't have the job.
func (s *submitter) explain(ctx context.Context, c *cli.Context, cluster *client.Client, id string, err error) error {
	const inDoubt = "%w\n\nfletch job status %s  shows whether the cluster has the job"
	interrupt := context.Cause(ctx)
	undescribed, _ := errors.AsType[*upload.DescribeError](err)
	switch {
	case interrupt != nil && id == "":
		return fmt.Errorf("%w: nothing was submitted", interrupt)
	case interrupt != nil && s.CancelWithContext && cancelSubmitted(ctx, cluster, id):
		return fmt.Errorf("%w: job %s was cancelled", interrupt, id)
	case interrupt != nil:
		return fmt.Errorf(inDoubt, interrupt, id)
	case undescribed != nil:
		return describeError(c, undescribed.Err)
	case id != "" && errors.As(err, new(*client.NoLeaderError)):
		return fmt.Errorf(inDoubt, err, id)
	}
	return err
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
		return usagef("%w", misplaced(c, usage.Err))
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
