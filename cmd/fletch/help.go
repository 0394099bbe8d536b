package main

import (
	"strings"

	"github.com/urfave/cli/v2"
)

// The help texts are templates of urfave/cli, which aligns text separated by tabs.
const (
	appHelp = `Fletch {{.Usage}}.

Usage: fletch COMMAND [flags]

Commands:
{{range .VisibleCommands}}  {{join .Names ", "}}{{"\t"}}{{.Usage}}
{{end}}
{{.Description}}

fletch COMMAND --help describes a command.
`

	commandHelp = `{{.HelpName}}: {{.Usage}}

Usage: {{.HelpName}}{{if .ArgsUsage}} {{.ArgsUsage}}{{end}}
{{if .Description}}
{{.Description}}
{{end}}
{{if .VisibleCommands}}Commands:
{{range .VisibleCommands}}  {{join .Names ", "}}{{"\t"}}{{.Usage}}
{{end}}
{{end}}Flags:
{{range .VisibleFlags}}  {{.}}
{{end}}`

	groupHelp = `{{.HelpName}}: {{.Usage}}

Usage: {{.HelpName}} COMMAND [flags]

Commands:
{{range .VisibleCommands}}  {{join .Names ", "}}{{"\t"}}{{.Usage}}
{{end}}
{{.HelpName}} COMMAND --help describes a command.
`
)

// The description of fletch, for its help and its manual page.
const (
	appUsage       = "runs MapReduce-style jobs that are ordinary typed Go"
	appDescription = `Start here:
  fletch init traffic && cd traffic
  fletch run . --input data --output /tmp/traffic

On a cluster of processes on this machine:
  fletch cluster up
  fletch submit . --input data --output /tmp/traffic-cluster
  fletch cluster down`
)

func helpCommand() *cli.Command {
	return withHelp(&cli.Command{
		Name:      "help",
		Usage:     "list the commands, or describe one",
		ArgsUsage: "[COMMAND...]",
		Action: func(c *cli.Context) error {
			if !c.Args().Present() {
				return cli.ShowAppHelp(c)
			}
			words, commands := []string{c.App.Name}, c.App.Commands
			for _, name := range c.Args().Slice() {
				command := named(commands, name)
				if command == nil {
					return unknownCommand(strings.Join(words, " "), commands, name)
				}
				words, commands = append(words, name), command.Subcommands
			}
			return c.App.RunContext(c.Context, append(words, "--help"))
		},
	})
}
