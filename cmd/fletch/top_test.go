package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/urfave/cli/v2"

	"fletch/client"
	"fletch/internal/driver/render"
	"fletch/report"
)

// busyCluster has a job that runs, and after it 500 that have ended. Each snapshot finds 300 more.
type busyCluster struct{ jobs []client.Job }

func (c *busyCluster) add(n int, state report.State) {
	for range n {
		c.jobs = slices.Insert(c.jobs, 0, client.Job{ID: fmt.Sprint("job-", len(c.jobs)), State: state})
	}
}

func (c *busyCluster) Status(context.Context) (client.Status, error) {
	return client.Status{Cluster: "busy", Workers: []client.Worker{{ID: "w1"}}}, nil
}

func (c *busyCluster) Jobs(_ context.Context, limit int) ([]client.Job, int, error) {
	c.add(300, report.Succeeded)
	return slices.Clone(c.jobs[:min(limit, len(c.jobs))]), len(c.jobs), nil
}

func (c *busyCluster) ActiveJobs(context.Context) ([]client.Job, error) {
	return slices.Clone(c.jobs[len(c.jobs)-1:]), nil
}

func (c *busyCluster) Job(context.Context, string) (client.Job, error) {
	j := c.jobs[len(c.jobs)-1]
	j.Stages = []report.Stage{{Tasks: 8}}
	return j, nil
}

var terminal80x24 = render.Display{Size: func() (int, int) { return 80, 24 }}

// TestTop watches a cluster for ten frames. Each has the old job that still runs, and the terminal is left as it was.
func TestTop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c busyCluster
		c.add(1, report.Running)
		c.add(500, report.Succeeded)
		ctx, cancel := context.WithTimeout(t.Context(), 9*topInterval+topInterval/2)
		defer cancel()
		var screen strings.Builder
		err := showTop(ctx, &screen, terminal80x24, &c, output{})
		text := screen.String()
		if err != nil || strings.Count(text, "job-0 ") != 10 || !strings.Contains(text, "job-3500 ") || !strings.HasPrefix(text, enterScreen) || !strings.HasSuffix(text, leaveScreen) {
			t.Errorf("%v: %q", err, text)
		}
	})
}

// TestTopJSON checks that --json prints one snapshot even on a terminal, in the form of cluster status --json.
func TestTopJSON(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c busyCluster
		c.add(1, report.Running)
		ctx, cancel := context.WithTimeout(t.Context(), 3*topInterval)
		defer cancel()
		var printed strings.Builder
		if err := showTop(ctx, &printed, terminal80x24, &c, output{json: true}); err != nil {
			t.Fatal(err)
		}
		var s client.Status
		if err := json.Unmarshal([]byte(printed.String()), &s); err != nil {
			t.Fatalf("%v: %q", err, &printed)
		}
		if s.Cluster != "busy" || len(s.Workers) != 1 || len(s.Jobs) != topJobs+1 {
			t.Fatalf("cluster %q has %d workers and %d jobs", s.Cluster, len(s.Workers), len(s.Jobs))
		}
		if active := s.Jobs[topJobs]; active.ID != "job-0" || len(active.Stages) != 1 {
			t.Errorf("the active job is %+v, want job-0 with its stage", active)
		}
	})
}

// TestJSONFlag checks that every command that reports on jobs or a cluster takes --json, as the guide promises.
func TestJSONFlag(t *testing.T) {
	exempt := []string{
		"master", "worker", "dashboard", // servers
		"init", "vendor", "node drain", "master backup", "token revoke", "user set", "user reset", "secret create", "secret rotate", // nothing on standard output
		"job report", "token create", "secret authority", "secret worker", "completion", "help", // the output is a file in a format of its own
	}
	visitCommands(app(io.Discard, io.Discard).Commands, "", func(name string, c *cli.Command) {
		if has, want := slices.Contains(flagNames(c), "json"), !slices.Contains(exempt, name); has != want {
			t.Errorf("fletch %s takes --json: %t, want %t", name, has, want)
		}
	})
}
