package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"text/tabwriter"

	"github.com/urfave/cli/v2"

	"fletch/cmd/fletch/internal/config"
	"fletch/cmd/fletch/internal/launch"
	"fletch/internal/base/text/terminal"
)

// errInterrupted means that a signal ended the command.
var errInterrupted = launch.ErrInterrupted

// sections returns the sections that a configuration file may have.
func sections() []config.Section {
	return []config.Section{
		new(clientSettings).section(), new(submitSettings).section(), new(clusterSettings).section(),
		new(masterSettings).section(), new(workerSettings).section(),
	}
}

// output says how a command prints its result.
type output struct{ json bool }

func (o *output) section() config.Section {
	return config.Section{Settings: []config.Setting{{Name: "json", Usage: "print the result as JSON", Value: config.Switch(&o.json)}}}
}

// command completes a command that has the settings in from. Before do is called, they are read from flags, variables
// and the configuration file. The command takes exactly the arguments that its ArgsUsage names.
func command(c *cli.Command, do func(c *cli.Context) error, from ...config.Section) *cli.Command {
	for _, s := range from {
		c.Flags = append(c.Flags, s.Flags()...)
	}
	c.Flags = append(c.Flags, &cli.StringFlag{Name: config.FileFlag, Usage: "read settings from `FILE`, a .toml or .yaml file (default: ~/.config/fletch/config.toml) [$FLETCH_CONFIG]"})
	takes := strings.Fields(c.ArgsUsage)
	c.ArgsUsage = strings.TrimSpace("[flags] " + c.ArgsUsage)
	c.Action = func(ctx *cli.Context) error {
		if len(c.Subcommands) > 0 && ctx.Args().Present() {
			return unknownCommand(ctx.Command.HelpName, c.Subcommands, ctx.Args().First())
		}
		if !takesJobFlags(c) {
			if err := arguments(ctx, len(takes)); err != nil {
				return err
			}
			if ctx.NArg() < len(takes) {
				return usagef("%s: %s is missing\n\nsee %s --help", ctx.Command.HelpName, takes[ctx.NArg()], ctx.Command.HelpName)
			}
		}
		if err := config.Read(ctx, sections(), from...); err != nil {
			return err
		}
		return do(ctx)
	}
	return withHelp(c)
}

// withHelp gives a command its help, and the error for wrong flags.
func withHelp(c *cli.Command) *cli.Command {
	c.CustomHelpTemplate = commandHelp
	c.HideHelpCommand = true // an argument may be named help
	c.OnUsageError = usageError
	return c
}

// group returns a command that consists of others.
func group(name, usage string, commands ...*cli.Command) *cli.Command {
	return &cli.Command{
		Name: name, Usage: usage, Subcommands: commands, CustomHelpTemplate: groupHelp, HideHelpCommand: true, OnUsageError: usageError,
		Action: func(c *cli.Context) error {
			if c.Args().Present() {
				return unknownCommand(c.Command.HelpName, commands, c.Args().First())
			}
			return cli.ShowSubcommandHelp(c)
		},
	}
}

// interruptible returns the command's context. SIGINT and SIGTERM cancel it.
func interruptible(c *cli.Context) (context.Context, func()) {
	return interruptibleWithShutdown(c, nil)
}

// interruptibleWithShutdown is interruptible, except that the first SIGTERM calls shutdown, if it is not nil.
// The command then shuts down gracefully.
func interruptibleWithShutdown(c *cli.Context, shutdown func()) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(c.Context)
	signals := make(chan os.Signal, 1) // never closed
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		for {
			select {
			case s := <-signals:
				if s == syscall.SIGTERM && shutdown != nil {
					shutdown()
					shutdown = nil
					continue
				}
				cancel(errInterrupted)
				return
			case <-ctx.Done():
				return
			}
		}
	}()
	return ctx, func() {
		signal.Stop(signals)
		cancel(nil)
	}
}

// printResult prints a command's result with show, or as JSON.
func printResult[T any](c *cli.Context, out output, result T, show func(*cli.Context, T) error) error {
	if out.json {
		return printJSON(c.App.Writer, result)
	}
	return show(c, result)
}

// printJSON prints a value as JSON, for programs.
func printJSON(w io.Writer, v any) error { return terminal.PrintJSON(w, v) }

// printTable prints rows below titles, for people.
func printTable(w io.Writer, titles string, rows [][]string) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	lines := append([][]string{strings.Split(titles, " ")}, rows...)
	for _, cells := range lines {
		for i, cell := range cells {
			cells[i] = terminal.Line(cell)
		}
		fmt.Fprintln(t, strings.TrimRight(strings.Join(cells, "\t"), "\t"))
	}
	return t.Flush()
}
