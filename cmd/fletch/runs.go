package main

import (
	"errors"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"fletch/cmd/fletch/internal/launch"
	"fletch/internal/cluster/submit/describe"
	"fletch/local"
)

func runsCommand() *cli.Command {
	return group("runs", "show the runs of a job from its outputs, or abandon one",
		runsSubcommand(&cli.Command{
			Name:  "list",
			Usage: "list the runs of a job, and the input that is not yet read",
			Description: `Each run has a line with its state and its rows in each output. Nothing is changed. If an
output can't be read, the rest is shown, and the exit code is 1.`,
		}),
		runsSubcommand(&cli.Command{
			Name:        "show",
			Usage:       "show the inputs of a run, and the files that it has written",
			Description: "Nothing is changed. The exit code is 1 if there is no such run.",
			Flags:       []cli.Flag{&cli.StringFlag{Name: "id", Usage: "show the run `NAME` [$FLETCH_RUN_ID]"}},
		}),
		runsSubcommand(&cli.Command{
			Name:      "find",
			Usage:     "show the run that has read or written a file",
			ArgsUsage: "FILE ",
			Description: `FILE is a path or a URL. The file may have moved, or be gone. Nothing is changed.
The exit code is 1 if no run is found.`,
		}),
		runsSubcommand(&cli.Command{
			Name:  "abandon",
			Usage: "give up an unfinished run, and remove what it has staged",
			Description: `The command says which outputs have the run's rows. Without --id, it removes what unknown runs
have left. Before it removes anything that can't be computed again, it asks, and reads the
answer from standard input.`,
			Flags: []cli.Flag{&cli.StringFlag{Name: "id", Usage: "give up the run `NAME` [$FLETCH_RUN_ID]"}},
		}))
}

// runsSubcommand completes a command that the job's own program performs, because only that can reach its outputs.
func runsSubcommand(c *cli.Command) *cli.Command {
	c.ArgsUsage = "[flags] " + c.ArgsUsage + jobArguments
	c.Description += "\n\nJOB and its flags are as for fletch run or fletch submit. No cluster is needed."
	c.Flags = slices.Concat(c.Flags, []cli.Flag{
		&cli.StringFlag{
			Name:  "checkpoints",
			Usage: "the `DIR` that the runs had as --checkpoints [$FLETCH_CHECKPOINTS]",
		},
		&cli.BoolFlag{Name: "json", Usage: "print the result as JSON [$FLETCH_JSON]", DisableDefaultText: true},
	}, environmentFlags())
	c.Action = askJobAboutRuns
	return withHelp(c)
}

func askJobAboutRuns(c *cli.Context) error {
	command, args := c.Command.Name, c.Args().Slice()
	if command == "find" && len(args) > 0 {
		command, args = command+" "+args[0], args[1:]
	}
	if len(args) == 0 || strings.HasPrefix(args[0], "-") {
		return usagef("the job is missing: the command is %s %s\n\nsee %[1]s --help",
			c.Command.HelpName, c.Command.ArgsUsage)
	}
	config, err := launchConfig(c, args)
	if err != nil {
		return err
	}
	if command == "show" && config.Local.RunID == "" && !describe.AsksHelp(config.Args) {
		return usagef("the run is missing: name it with --id, before the job\n\nfletch runs list shows the names")
	}
	config.Runs = command
	remove, err := linkStores(c, &config)
	code := local.ExitDone
	if err == nil {
		code, err = launch.Run(c.Context, config)
	}
	if err = errors.Join(err, remove()); err == nil && code != local.ExitDone {
		return exitCode(code)
	}
	return err
}
