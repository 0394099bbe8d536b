package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"fletch/client"
	"fletch/cmd/fletch/internal/top"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/driver/render"
)

func jobTopCommand() *cli.Command {
	var out output
	return clientCommand(&cli.Command{
		Name: "top", Usage: "show the cluster and its jobs, live",
		Description: "Ctrl-C stops it. With --json, or if standard output is not a terminal, the command prints one snapshot.",
	}, func(ctx context.Context, c *cli.Context, cluster *client.Client) error {
		return showTop(ctx, c.App.Writer, displayOf(c.App.Writer), cluster, out)
	}, out.section())
}

// showTop prints one snapshot, or keeps redrawing if w is a terminal and JSON was not requested.
func showTop(ctx context.Context, w io.Writer, display render.Display, cluster topSource, out output) error {
	if display.Size != nil && !out.json {
		return watchTop(ctx, w, display, cluster)
	}
	v, err := snapshot(ctx, cluster)
	if err != nil {
		return err
	}
	if out.json {
		v.Status.Jobs = v.Jobs
		return printJSON(w, v.Status)
	}
	_, err = fmt.Fprintln(w, strings.Join(v.Lines(1000, 1000), "\n"))
	return err
}

// Terminal sequences (ECMA-48, and xterm's alternate screen).
const (
	enterScreen = "\x1b[?1049h\x1b[?25l"
	leaveScreen = "\x1b[?25h\x1b[?1049l"
	toHome      = "\x1b[H"
	eraseRight  = "\x1b[K"
	eraseBelow  = "\x1b[J"
)

const (
	topInterval = time.Second
	topJobs     = 50 // ended jobs that are shown
	topDetailed = 10 // active jobs whose stages are fetched
)

// topSource is the part of client.Client that top uses.
type topSource interface {
	Status(ctx context.Context) (client.Status, error)
	Jobs(ctx context.Context, limit int) ([]client.Job, int, error)
	ActiveJobs(ctx context.Context) ([]client.Job, error)
	Job(ctx context.Context, id string) (client.Job, error)
}

// watchTop draws the cluster on the terminal's alternate screen until ctx ends.
func watchTop(ctx context.Context, w io.Writer, display render.Display, cluster topSource) (err error) {
	if _, err := io.WriteString(w, enterScreen); err != nil {
		return err
	}
	defer func() {
		_, failed := io.WriteString(w, leaveScreen)
		err = errors.Join(err, failed)
	}()
	for {
		v, err := snapshot(ctx, cluster)
		if errors.Is(context.Cause(ctx), errInterrupted) {
			return nil
		}
		if err != nil {
			return err
		}
		columns, rows := display.Size()
		frame := toHome + strings.Join(v.Lines(columns-1, rows-1), eraseRight+"\n") + eraseRight + "\n" + eraseBelow
		if _, err := io.WriteString(w, frame); err != nil {
			return err
		}
		if backoff.Sleep(ctx, topInterval) != nil {
			return nil // Ctrl-C is the normal way to stop
		}
	}
}

// snapshot returns the current state. It lists active jobs separately, because they may be older than the latest topJobs.
func snapshot(ctx context.Context, cluster topSource) (v top.View, err error) {
	if v.Status, err = cluster.Status(ctx); err != nil {
		return v, err
	}
	active, err := cluster.ActiveJobs(ctx)
	if err != nil {
		return v, err
	}
	if v.Jobs, _, err = cluster.Jobs(ctx, topJobs); err != nil {
		return v, err
	}
	latest := v.Jobs
	for _, old := range active {
		if !slices.ContainsFunc(latest, func(j client.Job) bool { return j.ID == old.ID }) {
			v.Jobs = append(v.Jobs, old)
		}
	}
	detailed := 0
	for i, j := range v.Jobs {
		if client.Ended(j.State) || detailed == topDetailed {
			continue
		}
		detailed++
		if v.Jobs[i], err = cluster.Job(ctx, j.ID); err != nil {
			return v, err
		}
	}
	return v, nil
}
