package main

import (
	"context"
	"time"

	"github.com/urfave/cli/v2"

	"fletch/client"
	"fletch/cmd/fletch/internal/config"
)

func masterAuditCommand() *cli.Command {
	limit := 100
	return resultCommand(&cli.Command{Name: "audit", Usage: "list the requests to the cluster and their users, latest first"},
		func(ctx context.Context, _ *cli.Context, cluster *client.Client) ([]client.AuditEntry, error) {
			return cluster.Audit(ctx, limit)
		}, func(c *cli.Context, entries []client.AuditEntry) error {
			var rows [][]string
			for _, e := range entries {
				rows = append(rows, []string{e.Time.Local().Format(time.DateTime), e.User, e.Action, e.Subject})
			}
			return printTable(c.App.Writer, "TIME USER ACTION SUBJECT", rows)
		}, config.Section{Settings: []config.Setting{
			{Name: "limit", Usage: "list `N` requests (default: 100; the cluster keeps 1000)", Value: config.Count(&limit, 1, 1000)},
		}})
}
