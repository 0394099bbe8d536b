package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"fletch/client"
	"fletch/cmd/fletch/internal/config"
	"fletch/internal/base/text/terminal"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/render"
	"fletch/report"
)

func jobCommand() *cli.Command {
	return group("job", "manage the jobs of a cluster",
		jobListCommand(), jobTopCommand(), jobStatusCommand(), jobWaitCommand(), jobCancelCommand(), jobLogsCommand(), jobReportCommand(), jobExplainCommand())
}

func jobListCommand() *cli.Command {
	var out output
	limit := 20
	return clientCommand(&cli.Command{Name: "list", Usage: "list the latest jobs"},
		func(ctx context.Context, c *cli.Context, cluster *client.Client) error {
			jobs, total, err := cluster.Jobs(ctx, limit)
			if err != nil {
				return err
			}
			if out.json {
				return printJSON(c.App.Writer, jobs)
			}
			if total == 0 {
				fmt.Fprintln(c.App.ErrWriter, "there are no jobs yet")
				return nil
			}
			if total > len(jobs) {
				fmt.Fprintf(c.App.ErrWriter, "these are the latest %d of %d jobs; --limit %d lists all\n", len(jobs), total, total)
			}
			return printJobs(c, jobs)
		}, out.section(), config.Section{Settings: []config.Setting{
			{Name: "limit", Usage: "list at most `N` jobs (default: 20)", Value: config.Count(&limit, 1, knownJobs), FlagOnly: true},
		}})
}

func printJobs(c *cli.Context, jobs []client.Job) error {
	var rows [][]string
	for i := range jobs {
		j := &jobs[i]
		rows = append(rows, []string{
			j.ID, string(j.State), time.Duration(j.Seconds * float64(time.Second)).Round(time.Millisecond).String(),
			j.Submitted.Local().Format(time.DateTime), j.User, render.RunTitle(&j.Job),
		})
	}
	titles := "JOB STATE TIME SUBMITTED USER"
	if slices.ContainsFunc(jobs, func(j client.Job) bool { return render.RunTitle(&j.Job) != "" }) {
		titles += " RUN"
	}
	return printTable(c.App.Writer, titles, rows)
}

func jobStatusCommand() *cli.Command {
	return resultCommand(&cli.Command{Name: "status", Usage: "show the state of a job", ArgsUsage: "ID", Description: abbreviated},
		func(ctx context.Context, c *cli.Context, cluster *client.Client) (client.Job, error) {
			return findJob(ctx, cluster, c.Args().First())
		}, func(c *cli.Context, j client.Job) error {
			render.Summary(c.App.Writer, j.Job)
			return nil
		})
}

// abbreviated is part of the description of all commands that take a job's ID.
const abbreviated = "You can shorten ID as long as it identifies one job."

func jobCancelCommand() *cli.Command {
	return resultCommand(&cli.Command{Name: "cancel", Usage: "cancel a job; it publishes no output", ArgsUsage: "ID", Description: abbreviated},
		func(ctx context.Context, c *cli.Context, cluster *client.Client) (client.Job, error) {
			j, err := findJob(ctx, cluster, c.Args().First())
			if err != nil {
				return j, err
			}
			if j.State == report.Succeeded || j.State == report.Failed {
				return j, fmt.Errorf("job %s has already %s", j.ID, j.State)
			}
			return cluster.Cancel(ctx, j.ID, userName())
		}, func(c *cli.Context, j client.Job) error {
			_, err := fmt.Fprintf(c.App.ErrWriter, "job %s was cancelled\n", j.ID)
			return err
		})
}

// logTime is the layout of times in slog's text handler.
const logTime = "2006-01-02T15:04:05.000Z07:00"

func jobLogsCommand() *cli.Command {
	var out output
	var follow bool
	return clientCommand(&cli.Command{
		Name: "logs", Usage: "print what a job's code logged and printed", ArgsUsage: "ID",
		Description: "Each line has the time, the attempt, the level and the text. The lines are grouped by worker.\n" +
			"With --json, attributes keep their types and groups. For debug messages, submit the job with\n" +
			"--log-level debug. " + abbreviated,
	},
		func(ctx context.Context, c *cli.Context, cluster *client.Client) error {
			j, err := findJob(ctx, cluster, c.Args().First())
			if err != nil {
				return err
			}
			return cluster.Logs(ctx, j.ID, follow, func(l client.LogLine) error {
				if out.json {
					return json.NewEncoder(terminal.JSON(c.App.Writer)).Encode(l)
				}
				_, err := fmt.Fprintf(c.App.Writer, "%s %s %s %s\n", l.Time.Local().Format(logTime),
					terminal.Line(cmp.Or(l.Attempt, l.Worker)), terminal.Line(l.Level), terminal.Line(l.Text))
				return err
			})
		}, out.section(), config.Section{Settings: []config.Setting{
			{Name: "follow", Usage: "continue until the job has ended", Value: config.Switch(&follow), FlagOnly: true},
		}})
}

// explainJSON is what fletch job explain --json prints.
type explainJSON struct {
	ID   string `json:"id"`
	Plan string `json:"plan"`
}

func jobExplainCommand() *cli.Command {
	return resultCommand(&cli.Command{Name: "explain", Usage: "print a job's plan", ArgsUsage: "ID", Description: abbreviated},
		func(ctx context.Context, c *cli.Context, cluster *client.Client) (explainJSON, error) {
			j, err := findJob(ctx, cluster, c.Args().First())
			if err != nil {
				return explainJSON{}, err
			}
			text, err := cluster.Explain(ctx, j.ID)
			return explainJSON{ID: j.ID, Plan: text}, err
		}, func(c *cli.Context, e explainJSON) error {
			_, err := fmt.Fprint(c.App.Writer, terminal.Lines(e.Plan))
			return err
		})
}

// knownJobs is how many jobs findJob searches for a shortened ID. A cluster does not remember more.
const knownJobs = 10_000

// findJob returns the job with an ID, or the only one whose ID begins with it.
func findJob(ctx context.Context, cluster *client.Client, id string) (client.Job, error) {
	j, err := cluster.Job(ctx, id)
	if _, unknown := errors.AsType[*api.NotFound](err); !unknown {
		return j, err
	}
	jobs, _, err := cluster.Jobs(ctx, knownJobs)
	if err != nil {
		return client.Job{}, err
	}
	full, err := resolve(id, jobs)
	if err != nil {
		return client.Job{}, err
	}
	return cluster.Job(ctx, full)
}

// randomSuffix matches what follows a job's name in its ID, even if that is abbreviated.
var randomSuffix = regexp.MustCompile(`-[0-9a-f]+$`)

// resolve returns the ID of the only job whose ID begins with id.
func resolve(id string, jobs []client.Job) (string, error) {
	var found []string
	var known []*cli.Command // to find a similar ID
	for i := range jobs {
		if strings.HasPrefix(jobs[i].ID, id) {
			found = append(found, jobs[i].ID)
		}
		known = append(known, &cli.Command{Name: jobs[i].ID})
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		const shown = 5
		return "", fmt.Errorf("%d jobs have IDs that begin with %q: %s", len(found), id, strings.Join(found[:min(shown, len(found))], ", "))
	case len(jobs) == 0:
		return "", fmt.Errorf("there is no job %q: the cluster has none yet", id)
	case randomSuffix.MatchString(id): // a job with a similar suffix is unrelated, and the user might cancel it
		return "", fmt.Errorf("there is no job %q\n\nfletch job list lists the jobs", id)
	}
	return "", fmt.Errorf("there is no job %q%s\n\nfletch job list lists the jobs", id, suggestion(cli.SuggestCommand(known, id)))
}
