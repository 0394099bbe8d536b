package main

import (
	"fmt"

	"github.com/urfave/cli/v2"

	"fletch/cmd/fletch/internal/scaffold"
)

func vendorCommand() *cli.Command {
	return command(&cli.Command{
		Name:  "vendor",
		Usage: "copy Fletch's sources into a job's module",
		Description: `The module is that of the current directory. Its go.mod takes Fletch from a copy of this fletch's
sources in third_party/fletch: the one that the jobs of its repository or go.work share, or else
a new one in the module. Commit the copy: then go test and all other tools work in every clone.
A vendor directory is brought up to date too.

Run the command again to change to the version of another fletch. If several modules share the
copy, that needs --all.`,
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "all", Usage: "use the repository's shared copy, and change the version of all its modules"},
		},
	}, func(c *cli.Context) error {
		ctx, stop := interruptible(c)
		defer stop()
		dir, notes, err := scaffold.Vendor(ctx, c.Bool("all"))
		if err == nil {
			printNotes(c, notes)
			fmt.Fprintf(c.App.ErrWriter, "%s now has the sources of this fletch\n", dir)
		}
		return err
	})
}
