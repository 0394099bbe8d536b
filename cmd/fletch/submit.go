package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"
	"golang.org/x/sync/errgroup"

	"fletch/client"
	"fletch/cmd/fletch/config"
	"fletch/cmd/fletch/launch"
	"fletch/engine/plan"
	"fletch/internal/mask"
	"fletch/internal/terminal"
	"fletch/local"
	"fletch/plugins"
	"fletch/report"
	"fletch/worker/executor"
)

// submitSettings say how a job should run.
type submitSettings struct {
	partitions int
	maxLine    int64
	deadline   time.Duration
	single     bool
	maxFailed  int
	overwrite  bool
	profile    bool
}

func (s *submitSettings) section() config.Section {
	return config.Section{Name: "submit", Settings: []config.Setting{
		{Name: "partitions", Usage: "make `N` partitions at each shuffle (default: by the input's size)", Value: config.Count(&s.partitions, 1, plan.MaxPartitions)},
		{Name: "max-line", Usage: "refuse lines of text that are longer than `SIZE` (default: 16MiB)", Value: config.Size(&s.maxLine, 1, 1<<30)},
		{Name: "deadline", Usage: "fail the job if it has not ended after `DURATION`", Value: config.Duration(&s.deadline, time.Millisecond)},
		{Name: "single-attempts", Usage: "turn off speculation: never start a second attempt of a slow task", Value: config.Switch(&s.single)},
		{Name: "max-failed-records", Usage: "quarantine up to `N` records that fail (default: 0)", Value: config.Count(&s.maxFailed, 0, plan.MaxFailedRecords)},
		{Name: "overwrite", Usage: "replace outputs that exist, when the job has succeeded", Value: config.Switch(&s.overwrite)},
	}}
}

func submitCommand() *cli.Command {
	var s submitSettings
	var v viewer
	var detach bool
	return clientCommand(&cli.Command{Name: "submit", Usage: "run a job on a cluster", ArgsUsage: "JOB [job flags]", Flags: environmentFlags(),
		Description: `JOB is the directory of a job's package, or a plugin FILE.so that fletch build made. A package is
built as a plugin first. Flags before JOB are those of Fletch, listed below. Flags after JOB are
those of the job. All workers must see the inputs and outputs under the same names.
On the workers, the job has only the variables, secrets and files that the flags below give it.

Progress and errors go to standard error. After Ctrl-C the job continues, and the command prints
how to return to it. The exit code is 0 if the job succeeded, 1 if it failed, 2 if the command
line is wrong, 3 if no leading master was found, 5 if the job was cancelled, and 130 after Ctrl-C.

Example:
  fletch submit ./examples/wordcount --input 'books/*.txt' --output counts`,
	},
		func(ctx context.Context, c *cli.Context, cluster *client.Client) error {
			if !c.Args().Present() {
				return usagef("the job is missing: name its directory, as in fletch submit ./examples/wordcount\n\nsee fletch submit --help")
			}
			if s.profile = v.profile != ""; s.profile {
				if detach {
					return usagef("--profile is written when the job has ended, and --detach does not wait for that: leave out one of them")
				}
				if err := checkProfile(v.profile); err != nil {
					return err
				}
			}
			id, err := s.submit(ctx, c, cluster)
			switch {
			case err != nil:
				return err
			case detach && v.json:
				return printJSON(c.App.Writer, map[string]string{"id": id})
			case detach:
				_, err := fmt.Fprintln(c.App.Writer, id)
				return err
			case !v.quiet:
				fmt.Fprintf(c.App.ErrWriter, "job %s\n", id)
			}
			return v.follow(ctx, c, cluster, id)
		}, s.section(), v.section(), config.Section{Settings: []config.Setting{
			{Name: "profile", Usage: "write a CPU profile of the job to `FILE`, which go tool pprof reads", Value: config.Text(&v.profile)},
			{Name: "detach", Usage: "print the job's ID and do not wait for the job", Value: config.Switch(&detach), FlagOnly: true},
		}})
}

// submit submits the job that the arguments name and returns its ID.
func (s *submitSettings) submit(ctx context.Context, c *cli.Context, cluster *client.Client) (id string, err error) {
	submission, release, err := s.prepare(ctx, c, cluster)
	if ctx.Err() != nil {
		err = fmt.Errorf("%w: nothing was submitted", context.Cause(ctx))
	}
	if err != nil {
		return "", errors.Join(err, release())
	}
	warnings, err := cluster.Submit(ctx, submission)
	for _, w := range warnings {
		fmt.Fprintf(c.App.ErrWriter, "warning: %s\n", terminal.Line(w))
	}
	if ctx.Err() != nil && err != nil {
		err = context.Cause(ctx)
	}
	if _, noLeader := errors.AsType[*client.NoLeaderError](err); noLeader || ctx.Err() != nil && err != nil {
		err = fmt.Errorf("%w\n\nfletch job status %s  shows whether the cluster has the job", err, submission.ID)
	}
	return submission.ID, errors.Join(err, release())
}

// prepare builds the job's plugin, asks it for the job's graph, and sends the plugin to the cluster, with the program that opens it.
// The files do not change until release is called.
func (s *submitSettings) prepare(ctx context.Context, c *cli.Context, cluster *client.Client) (out client.Submission, release func() error, err error) {
	env, err := environmentOf(c)
	if err != nil {
		return out, func() error { return nil }, err
	}
	job, release, err := builtJob(ctx, c)
	if err != nil {
		return out, release, err
	}
	out = client.Submission{
		Args: c.Args().Tail(), User: userName(), Partitions: s.partitions, MaxLineBytes: s.maxLine, Deadline: s.deadline, SingleAttempts: s.single,
		MaxFailedRecords: s.maxFailed, Profile: s.profile, Env: byName(env.variables), Secrets: byName(env.secrets), Files: env.files,
	}
	var want string // Describe checks it, so that the described plugin is the one that is sent
	if !job.Final {
		if want, _, err = plugins.Sum(job.Plugin); err != nil {
			return out, release, err
		}
	}
	// The files are uploaded while the job is described. If describing fails, the cluster removes them after a while.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var sending errgroup.Group
	sending.Go(func() (err error) {
		if out.Program, _, err = plugins.Sum(job.Program); err != nil {
			return err
		}
		return cluster.PutPlugin(ctx, job.Program, out.Program)
	})
	sending.Go(func() (err error) {
		if !job.Final {
			out.Plugin = want
			return cluster.PutPlugin(ctx, job.Plugin, want)
		}
		if out.Plugin, _, err = plugins.Sum(job.Plugin); err != nil {
			return err
		}
		return cluster.GivePlugin(ctx, job.Plugin, out.Plugin)
	})
	described, err := executor.Describe(ctx, executor.DescribeConfig{
		Executable: job.Program, Path: job.Plugin, SHA256: want, Args: out.Args, Env: env.process(), Mask: mask.New(env.secrets), Stderr: c.App.ErrWriter,
	})
	if err != nil {
		cancel()
		_ = sending.Wait() //nolint:errcheck // the job's own error matters
		return out, release, describeError(c, err)
	}
	out.Graph, out.Protocol, out.ID = described.Graph, described.Protocol, report.NewID(described.Graph.Job)
	if s.overwrite {
		out.Graph.ReplaceOutputs()
	}
	err = sending.Wait() // before out is read
	return out, release, err
}

// describeError returns the command's error for a job that could not describe itself.
func describeError(c *cli.Context, err error) error {
	if errors.Is(err, flag.ErrHelp) {
		return exitCode(local.ExitDone)
	}
	if usage, ok := errors.AsType[*executor.UsageError](err); ok {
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
