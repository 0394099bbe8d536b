package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/urfave/cli/v2"

	"fletch/client"
	"fletch/cmd/fletch/internal/config"
	"fletch/internal/base/text/terminal"
	"fletch/internal/cluster/submit/upload"
	"fletch/internal/driver/render"
	"fletch/internal/driver/rerun"
	"fletch/local"
	"fletch/report"
)

// errTimeout means that the job did not end within the time limit of a wait.
var errTimeout = errors.New("the job has not ended within --timeout; it continues")

func jobWaitCommand() *cli.Command {
	var limit time.Duration
	var v viewer
	return clientCommand(&cli.Command{Name: "wait", Usage: "show a job's progress until it has ended", ArgsUsage: "ID",
		Description: "The exit code is 0 if the job succeeded, 1 if it failed, 4 if it did not end within --timeout, and 5 if\nit was cancelled. " + abbreviated,
	},
		func(ctx context.Context, c *cli.Context, cluster *client.Client) error {
			if limit > 0 {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeoutCause(ctx, limit, errTimeout)
				defer cancel()
			}
			j, err := findJob(ctx, cluster, c.Args().First())
			if err != nil {
				return err
			}
			return v.follow(ctx, c, cluster, j.ID)
		}, v.section(), config.Section{Settings: []config.Setting{
			{Name: "timeout", Usage: "wait for at most `DURATION`", Value: config.Duration(&limit, time.Millisecond), FlagOnly: true},
		}})
}

// viewer shows a job while it runs and after it has ended.
type viewer struct {
	json, quiet bool
	cancels     bool           // an interrupt cancels the job
	profile     string         // the file for the job's CPU profile; empty if there is none
	warned      rerun.Warnings // what the command has shown
}

func (v *viewer) section() config.Section {
	return config.Section{Settings: []config.Setting{
		{Name: "json", Usage: "print the result as JSON on standard output", Value: config.Switch(&v.json)},
		{Name: "quiet", Usage: "print neither progress nor a summary", Value: config.Switch(&v.quiet)},
	}}
}

// warn shows the warnings that are new, even with --quiet.
func (v *viewer) warn(w io.Writer, warnings []string) {
	render.Warnings(w, report.Job{Warnings: v.warned.Add(warnings...)})
}

// follow shows a job's progress until the job has ended, and then its result. It returns the job's error, or an error
// that says how to return to the job.
func (v *viewer) follow(ctx context.Context, c *cli.Context, cluster *client.Client, id string) error {
	progress := render.NewProgress(c.App.ErrWriter, displayOf(c.App.ErrWriter))
	j, err := cluster.Watch(ctx, id, func(j report.Job) {
		if j.State != report.Succeeded { // otherwise they end the summary
			v.warn(progress, j.Warnings)
		}
		if !v.quiet {
			progress.Update(time.Now(), j)
		}
	})
	progress.Done()
	if v.cancels && errors.Is(err, errInterrupted) {
		var stop context.CancelFunc
		ctx, stop = context.WithTimeout(context.WithoutCancel(ctx), upload.CancelWait)
		defer stop()
		_, refused := cluster.Cancel(ctx, id, userName()) // a job whose commit is decided goes on
		if j, err = cluster.Watch(ctx, id, nil); err != nil {
			return fmt.Errorf("%w: the job may continue: %s\n\nfletch job wait %s  returns to it", errInterrupted, cmp.Or(refused, err).Error(), id)
		}
	}
	if errors.Is(err, errInterrupted) {
		return fmt.Errorf("%w: the job continues\n\nfletch job wait %s    returns to it\nfletch job cancel %s  cancels it", errInterrupted, id, id)
	}
	if _, noLeader := errors.AsType[*client.NoLeaderError](err); noLeader {
		return fmt.Errorf("%w\n\njob %s is not lost: it continues once most masters are running\nfletch job wait %s  returns to it", err, id, id)
	}
	if err != nil {
		return err
	}
	if v.profile != "" {
		defer saveProfile(ctx, cluster, id, v.profile, c.App.ErrWriter)
	}
	unshown := j.Job
	unshown.Warnings = v.warned.Add(j.Warnings...)
	if v.json {
		j.Warnings = v.warned
		if err := printJSON(c.App.Writer, j); err != nil {
			return err
		}
	}
	if j.State != report.Succeeded && !v.json && !v.quiet {
		render.PartialCounters(c.App.ErrWriter, j.Job)
	}
	hint := ""
	switch {
	case c.Command.Name == "submit":
		hint = resumeHint(c, j.RunID, j.Checkpoints)
	case j.RunID != "":
		hint = "\nto continue the run, repeat the command that has submitted it\n"
	case j.Checkpoints != "":
		hint = terminal.Lines(fmt.Sprintf("\nto resume the job, submit it again with --resume --checkpoints %s\n", j.Checkpoints))
	}
	switch {
	case j.State == report.Cancelled && j.RunID != "": // an earlier try may have published some
		fmt.Fprintf(c.App.ErrWriter, "error: job %s was cancelled\n%s", id, hint)
		return exitCode(exitCancelled)
	case j.State == report.Cancelled:
		fmt.Fprintf(c.App.ErrWriter, "error: job %s was cancelled and published no output\n%s", id, hint)
		return exitCode(exitCancelled)
	case j.State == report.Failed:
		fmt.Fprintf(c.App.ErrWriter, "error: %s\n%s", terminal.Lines(j.Error), hint)
		return exitCode(local.ExitFailed)
	case !v.json && !v.quiet:
		render.Summary(c.App.ErrWriter, unshown)
	default:
		render.Essentials(c.App.ErrWriter, unshown)
	}
	return nil
}

// displayOf returns the properties of the display that progress is written to.
func displayOf(w io.Writer) render.Display {
	if f, ok := w.(*os.File); ok {
		return render.DisplayOf(f)
	}
	return render.Display{}
}
