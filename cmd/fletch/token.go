package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"fletch/client"
	"fletch/cmd/fletch/internal/config"
	"fletch/internal/cluster/api"
)

func tokenCommand() *cli.Command {
	return group("token", "let people and programs use a cluster", tokenCreateCommand(), tokenListCommand(), tokenRevokeCommand())
}

func tokenCreateCommand() *cli.Command {
	role, valid := "submit", 90*24*time.Hour
	return clientCommand(&cli.Command{
		Name: "create", Usage: "print a new token", ArgsUsage: "NAME",
		Description: `NAME is the person or program that gets the token. Write the token to a file that only its user
can read, and name the file with --secret or FLETCH_SECRET:

  (umask 077; fletch token create ann --role submit > token)`,
	}, func(ctx context.Context, c *cli.Context, cluster *client.Client) error {
		text, err := cluster.CreateToken(ctx, c.Args().First(), role, valid)
		if err == nil {
			_, err = fmt.Fprintln(c.App.Writer, text)
		}
		return err
	}, config.Section{Settings: []config.Setting{
		{Name: "role", Usage: "grant `ROLE`: read (see all jobs, logs and metrics), submit (submit jobs, and see only those) or admin (default: submit)", Value: config.Choice(&role, "read", "submit", "admin"), FlagOnly: true},
		{Name: "valid", Usage: "let the token expire after `DURATION`, such as 720h (default: 2160h, 90 days)", Value: config.Duration(&valid, time.Second), FlagOnly: true},
	}})
}

func tokenListCommand() *cli.Command {
	return resultCommand(&cli.Command{Name: "list", Usage: "list the tokens of a cluster"},
		func(ctx context.Context, _ *cli.Context, cluster *client.Client) ([]client.Token, error) {
			return cluster.Tokens(ctx)
		}, func(c *cli.Context, tokens []client.Token) error {
			var rows [][]string
			for _, t := range tokens {
				state := "valid"
				if !time.Now().Before(t.Ends) {
					state = "ended"
				}
				rows = append(rows, []string{t.ID, t.Name, t.Role, t.Created.Local().Format(time.DateTime), t.Ends.Local().Format(time.DateTime), state, t.By})
			}
			return printTable(c.App.Writer, "TOKEN NAME ROLE CREATED ENDS STATE BY", rows)
		})
}

func tokenRevokeCommand() *cli.Command {
	return clientCommand(&cli.Command{Name: "revoke", Usage: "revoke a token immediately", ArgsUsage: "TOKEN"},
		func(ctx context.Context, c *cli.Context, cluster *client.Client) error {
			id := c.Args().First()
			err := cluster.RevokeToken(ctx, id)
			if _, unknown := errors.AsType[*api.NotFound](err); unknown {
				return fmt.Errorf("%w: use an ID from the TOKEN column of fletch token list", err)
			}
			if err == nil {
				_, err = fmt.Fprintf(c.App.ErrWriter, "token %s was revoked\n", id)
			}
			return err
		})
}
