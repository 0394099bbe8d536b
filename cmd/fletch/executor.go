package main

import (
	"github.com/urfave/cli/v2"

	"fletch/cmd/internal/host"
	"fletch/internal/base/sys/confine"
)

// executorCommand runs the code of plugins, after entering the sandbox if the worker asks for one. Only Fletch itself starts it.
func executorCommand() *cli.Command {
	return &cli.Command{
		Name:            "executor",
		Usage:           "run the code of a plugin (started by Fletch itself)",
		Hidden:          true,
		SkipFlagParsing: true,
		HideHelp:        true,
		Action: func(c *cli.Context) error {
			if c.Args().First() == "confine" {
				return confine.Enter(c.Args().Get(1))
			}
			return host.Main(c.Context, c.Args().Slice())
		},
	}
}
