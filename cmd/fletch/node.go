package main

import (
	"context"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"fletch/client"
	"fletch/cmd/fletch/internal/config"
	"fletch/internal/base/text/terminal"
)

func nodeCommand() *cli.Command {
	return group("node", "manage the workers of a cluster", nodeListCommand(), nodeDrainCommand())
}

func nodeListCommand() *cli.Command {
	return resultCommand(&cli.Command{Name: "list", Usage: "list the workers"},
		func(ctx context.Context, _ *cli.Context, cluster *client.Client) ([]client.Worker, error) {
			s, err := cluster.Status(ctx)
			return s.Workers, err
		}, func(c *cli.Context, workers []client.Worker) error {
			if err := printWorkers(c, workers); err != nil {
				return err
			}
			explainSandboxes(c.App.Writer, workers)
			return nil
		})
}

func nodeDrainCommand() *cli.Command {
	var within time.Duration
	return clientCommand(&cli.Command{
		Name: "drain", Usage: "remove a worker from the cluster without failing its tasks", ArgsUsage: "WORKER",
		Description: `The worker takes no new attempts and finishes the running ones. It hands their results to other
workers, and then ends. No task fails because of it. What has not finished in time runs
elsewhere. fletch node list shows the worker as leaving until it has ended.`,
	},
		func(ctx context.Context, c *cli.Context, cluster *client.Client) error {
			if err := cluster.Drain(ctx, c.Args().First(), within, userName()); err != nil {
				return err
			}
			_, err := fmt.Fprintf(c.App.ErrWriter, "worker %s is leaving\n", terminal.Line(c.Args().First()))
			return err
		}, config.Section{Settings: []config.Setting{
			{Name: "for", Usage: "allow up to `DURATION` (default: 10m)", Value: config.Duration(&within, time.Second), FlagOnly: true},
		}})
}
