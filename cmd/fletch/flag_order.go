package main

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// completing is the last argument when a shell asks for possible completions.
const completing = "--generate-bash-completion"

// flagsFirst moves flags before the command's arguments, because urfave/cli treats everything after the first argument
// as an argument. It does not move what follows "--" or the name of a command that passes flags to a job (see
// takesJobFlags).
func flagsFirst(app *cli.App, args []string) []string {
	if len(args) == 0 || args[len(args)-1] == completing {
		return args
	}
	names, flags, rest := args[:1:1], []string(nil), args[1:]
	commands, known := app.Commands, flagsOf(app.Flags, app.Commands)
	var arguments []string
	for i := 0; i < len(rest); i++ {
		word := rest[i]
		if word == "--" {
			arguments = append(arguments, rest[i:]...)
			break
		}
		if len(word) > 1 && word[0] == '-' {
			flags = append(flags, word)
			if takesValue(known, word) && i+1 < len(rest) {
				i++
				flags = append(flags, rest[i])
			}
			continue
		}
		command := named(commands, word)
		if command == nil && len(commands) > 0 && len(flags) == 0 && len(arguments) == 0 {
			return args // the command is unknown, and that error is more useful than one about a flag
		}
		if command == nil || len(arguments) > 0 {
			arguments = append(arguments, word)
			continue
		}
		names = append(names, word)
		commands, known = command.Subcommands, flagsOf(command.Flags, command.Subcommands)
		if takesJobFlags(command) {
			arguments = append(arguments, rest[i+1:]...)
			break
		}
	}
	return slices.Concat(names, flags, arguments)
}

// jobArguments ends the usage of a command that takes a job.
const jobArguments = "JOB [job flags]"

// takesJobFlags reports whether a command's arguments contain flags that are not its own: those of a job, or those that
// it parses later.
func takesJobFlags(c *cli.Command) bool {
	return c.SkipFlagParsing || strings.HasSuffix(c.ArgsUsage, jobArguments)
}

func named(commands []*cli.Command, name string) *cli.Command {
	for _, c := range commands {
		if c.HasName(name) {
			return c
		}
	}
	return nil
}

// flagsOf returns the flags that may precede the name of a subcommand. This includes the subcommand's flags.
func flagsOf(flags []cli.Flag, commands []*cli.Command) []cli.Flag {
	all := slices.Clone(flags)
	for _, c := range commands {
		all = append(all, flagsOf(c.Flags, c.Subcommands)...)
	}
	return all
}

// takesValue reports whether the word after a flag is the flag's value.
func takesValue(flags []cli.Flag, word string) bool {
	name, _, hasValue := strings.Cut(strings.TrimLeft(word, "-"), "=")
	return !hasValue && slices.ContainsFunc(flags, func(f cli.Flag) bool {
		_, isSwitch := f.(*cli.BoolFlag)
		return !isSwitch && slices.Contains(f.Names(), name)
	})
}
