package main

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/urfave/cli/v2"

	"fletch/client"
	"fletch/cmd/fletch/internal/config"
	"fletch/internal/base/text/units"
	"fletch/master/state"
)

func userCommand() *cli.Command {
	return group("user", "divide a cluster among its users", userListCommand(), userSetCommand(), userResetCommand())
}

func userListCommand() *cli.Command {
	return resultCommand(&cli.Command{Name: "list", Usage: "list what each user has now, and may have"},
		func(ctx context.Context, _ *cli.Context, cluster *client.Client) ([]client.User, error) {
			s, err := cluster.Status(ctx)
			return s.Users, err
		}, func(c *cli.Context, users []client.User) error {
			var rows [][]string
			for _, u := range users {
				h, q, number := u.Holdings, u.Quota, strconv.Itoa
				rows = append(rows, []string{
					u.Name, number(q.Weight), number(q.MaxPriority), withLimit(u.RunningJobs+u.WaitingJobs, q.MaxJobs, number), number(u.WaitingJobs),
					withLimit(h.Slots, q.MaxSlots, number), units.Memory(h.MemoryBytes), withLimit(h.DiskBytes, q.MaxDiskBytes, units.Memory),
					withLimit(u.UploadBytes, q.MaxUploadBytes, units.Memory),
				})
			}
			return printTable(c.App.Writer, "USER WEIGHT MAX-PRIORITY JOBS WAITING SLOTS MEMORY DISK UPLOADS", rows)
		})
}

func withLimit[N int | int64](used, limit N, format func(N) string) string {
	if limit == 0 {
		return format(used)
	}
	return fmt.Sprintf("%s of %s", format(used), format(limit))
}

func userSetCommand() *cli.Command {
	var q client.QuotaChange
	count := func(to **int32, least, most int) config.Value {
		var n int
		return config.Func(func(text string) error {
			err := config.Count(&n, least, most).Set(text)
			*to = new(int32(n))
			return err
		})
	}
	size := func(to **int64) config.Value {
		return config.Func(func(text string) error {
			if *to = new(int64); text == "0" {
				return nil
			}
			return config.Size(*to, 1<<10, math.MaxInt64).Set(text)
		})
	}
	return clientCommand(&cli.Command{
		Name: "set", Usage: "change the weight or the limits of a user", ArgsUsage: "NAME",
		Description: `NAME is the name in the user's tokens, or '*' for the defaults of all users. Only the settings
that you give are changed.

  fletch user set ann --weight 3 --max-jobs 100`,
	}, func(ctx context.Context, c *cli.Context, cluster *client.Client) error {
		if q == (client.QuotaChange{}) {
			return usagef("%s: give a setting, such as --weight 2\n\nsee %[1]s --help", c.Command.HelpName)
		}
		name := c.Args().First()
		if err := cluster.SetQuota(ctx, name, q, userName()); err != nil {
			return err
		}
		tokens, _ := cluster.Tokens(ctx) //nolint:errcheck // the quota is set, and these only serve a hint
		if name == state.AllUsers || len(tokens) == 0 || slices.ContainsFunc(tokens, func(t client.Token) bool { return t.Name == name }) {
			return nil
		}
		_, err := fmt.Fprintf(c.App.ErrWriter, "warning: no token has the name %q: if that is a typo, remove the quota with fletch user reset\n", name)
		return err
	}, config.Section{Settings: []config.Setting{
		{Name: "weight", Usage: "give the user `N` shares of a busy cluster, from 1 to 1000 (at first: 1)", Value: count(&q.Weight, 1, state.MaxWeight), FlagOnly: true},
		{Name: "max-priority", Usage: "refuse jobs with a priority above `N`, from -10 to 10 (at first: 10)", Value: count(&q.MaxPriority, -state.MaxPriority, state.MaxPriority), FlagOnly: true},
		{Name: "max-jobs", Usage: "allow `N` unfinished jobs, waiting or running; 0 is no limit", Value: count(&q.MaxJobs, 0, math.MaxInt32), FlagOnly: true},
		{Name: "max-slots", Usage: "let the user's jobs fill `N` slots at a time; 0 is no limit", Value: count(&q.MaxSlots, 0, math.MaxInt32), FlagOnly: true},
		{Name: "max-uploads", Usage: "allow `SIZE` of plugins, programs and files on each master; 0 is no limit", Value: size(&q.MaxUploadBytes), FlagOnly: true},
		{Name: "max-disk", Usage: "let the user's jobs take `SIZE` of disk on all workers together; 0 is no limit", Value: size(&q.MaxDiskBytes), FlagOnly: true},
	}})
}

func userResetCommand() *cli.Command {
	return clientCommand(&cli.Command{Name: "reset", Usage: "return a user to the default weight and limits", ArgsUsage: "NAME"},
		func(ctx context.Context, c *cli.Context, cluster *client.Client) error {
			return cluster.SetQuota(ctx, c.Args().First(), client.QuotaChange{Reset: true}, userName())
		})
}
