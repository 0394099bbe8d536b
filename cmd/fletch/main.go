// Command fletch is the command line of Fletch. It turns flags into a Config and passes that to the package that does
// the work.
package main

//go:generate go test -run ^Test(Reference|ChartSettings)$ . -update

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"fletch/client"
	"fletch/internal/base/text/spelling"
	"fletch/internal/base/text/terminal"
	"fletch/local"
	_ "fletch/storage/az"
	_ "fletch/storage/gs"
	_ "fletch/storage/https"
	_ "fletch/storage/s3"
)

func main() {
	if err := becomeInit(os.Args); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(local.ExitFailed)
	}
	os.Exit(run(os.Args, os.Stdout, os.Stderr))
}

// exitCode ends a command that has already printed everything.
type exitCode int

func (c exitCode) Error() string { return fmt.Sprintf("exit code %d", int(c)) }

// The exit codes in addition to those of package local.
const (
	exitNoLeader  = 3 // no leading master could be reached
	exitTimeout   = 4 // the job did not end within --timeout
	exitCancelled = 5 // the job was cancelled
)

// run runs a command line and returns its exit code.
func run(args []string, stdout, stderr io.Writer) int {
	a := app(stdout, stderr)
	a.Metadata = map[string]any{commandLine: args}
	if len(args) > 1 && args[1] != "executor" && args[len(args)-1] != completing {
		warnUnknownVariables(a, os.Environ(), stderr)
	}
	err := a.Run(flagsFirst(a, args))
	if err == nil {
		return local.ExitDone
	}
	if code, ok := errors.AsType[exitCode](err); ok {
		return int(code)
	}
	fmt.Fprintf(stderr, "error: %s\n", terminal.Lines(err.Error()))
	if _, noLeader := errors.AsType[*client.NoLeaderError](err); noLeader {
		check := "fletch cluster status shows which ones answer"
		if len(args) > 2 && args[1] == "cluster" && args[2] == "status" {
			check = "start those that don't answer"
		}
		fmt.Fprintf(stderr, "\nmost masters must be running: %s; name other masters with --master or FLETCH_MASTER\n", check)
	}
	return codeOf(err)
}

// codeOf returns the exit code for an error.
func codeOf(err error) int {
	switch {
	case errors.Is(err, errInterrupted):
		return local.ExitInterrupted
	case errors.As(err, new(*terminal.UsageError)):
		return local.ExitUsage
	case errors.As(err, new(*client.NoLeaderError)), errors.Is(err, errNoCluster):
		return exitNoLeader
	case errors.Is(err, errTimeout):
		return exitTimeout
	}
	return local.ExitFailed
}

func app(stdout, stderr io.Writer) *cli.App {
	cli.VersionPrinter = func(c *cli.Context) { fmt.Fprintln(c.App.Writer, c.App.Version) }
	return &cli.App{
		Name:                  "fletch",
		Usage:                 appUsage,
		Description:           appDescription,
		Version:               thisVersion().String(),
		CustomAppHelpTemplate: appHelp,
		Writer:                stdout,
		ErrWriter:             stderr,
		Commands: []*cli.Command{
			runCommand(), buildCommand(), initCommand(), schemaCommand(), headCommand(), vendorCommand(),
			runsCommand(), submitCommand(), jobCommand(), dashboardCommand(), clusterCommand(), masterCommand(),
			workerCommand(), nodeCommand(), secretCommand(), tokenCommand(), userCommand(),
			doctorCommand(), versionCommand(), completionCommand(), helpCommand(), manCommand(), executorCommand(),
		},
		Flags:                     []cli.Flag{cli.HelpFlag},
		Suggest:                   true,
		EnableBashCompletion:      true,
		DisableSliceFlagSeparator: true,
		OnUsageError:              usageError,
		ExitErrHandler:            func(*cli.Context, error) {}, // run handles errors
		Action:                    noCommand,
	}
}

// noCommand handles a command line without a valid command.
func noCommand(c *cli.Context) error {
	if !c.Args().Present() {
		return cli.ShowAppHelp(c)
	}
	return unknownCommand(c.App.Name, c.App.Commands, c.Args().First())
}

// unknownCommand returns the error for a name that no command of a group has.
func unknownCommand(group string, commands []*cli.Command, name string) error {
	has, lists := group+" has", group+" --help"
	if group == "fletch" {
		has, lists = "there is", "fletch help"
	}
	// urfave/cli would take "rnu" for "runs".
	letters := func(word string) string { return string(slices.Sorted(slices.Values([]rune(word)))) }
	if i := slices.IndexFunc(commands, func(c *cli.Command) bool { return letters(c.Name) == letters(name) }); i >= 0 {
		commands = commands[i : i+1]
	}
	return usagef("%s no command %q%s\n\n%s lists the commands", has, name, suggestion(cli.SuggestCommand(commands, name)), lists)
}

// goBuildFlags are the flags of go build that users are likely to try.
var goBuildFlags = []string{"tags", "ldflags", "gcflags", "mod"}

// usageError returns the error for wrong flags.
func usageError(c *cli.Context, err error, _ bool) error {
	help := strings.TrimSpace(c.Command.HelpName) + " --help"
	hint := ""
	if name := spelling.UnknownFlag(err); name != "" {
		err = fmt.Errorf("there is no flag --%s", name)
		if advice := runOnlyAdvice(c, name); advice != "" {
			return usagef("%w for fletch submit: %s", err, advice)
		}
		if buildsJobs := takesJobFlags(c.Command) || c.Command.Name == "build"; buildsJobs && slices.Contains(goBuildFlags, name) {
			return usagef("%w for %s: give the flags of go build in GOFLAGS, as in GOFLAGS=-%s=VALUE", err, c.Command.HelpName, name)
		}
		closest := cli.SuggestFlag(c.Command.Flags, name, false)
		misspelt := closest == "--"+spelling.Similar(name, flagNames(c.Command))
		if takesJobFlags(c.Command) && !misspelt {
			return usagef("%w for %[2]s; flags of the job must follow the job: %[2]s JOB --%[3]s ...\n\n%[4]s lists the flags", err, c.Command.HelpName, name, help)
		}
		if name == "version" && slices.Contains(flagNames(c.Command), "snapshot") { // Delta Lake's word for it
			closest, misspelt = "--snapshot", true
		}
		if misspelt || strings.Contains(closest, name) || strings.HasPrefix(closest, "--"+name[:1]) { // otherwise it is unrelated
			hint = fmt.Sprintf("Did you mean %q?", closest)
		}
	}
	return usagef("%w%s\n\n%s lists the flags", err, suggestion(hint), help)
}

// misplaced improves the error for a flag that the job does not know but the command does: the flag must precede the
// job.
func misplaced(c *cli.Context, err error) error {
	name := spelling.UnknownFlag(err)
	if advice := runOnlyAdvice(c, name); advice != "" {
		return fmt.Errorf("%w: %s", err, advice)
	}
	if !slices.Contains(flagNames(c.Command), name) {
		return err
	}
	return fmt.Errorf("%w: --%[2]s is a flag of Fletch and must precede the job: %[3]s --%[2]s JOB", err, name, c.Command.HelpName)
}

// runOnlyAdvice returns what to do instead if fletch submit has got a flag that only fletch run has. Otherwise it
// returns an empty string.
func runOnlyAdvice(c *cli.Context, flag string) string {
	if c.Command.Name != "submit" {
		return ""
	}
	switch flag {
	case "memory", "parallelism":
		return fmt.Sprintf("on a cluster, %[1]s is a setting of the workers: fletch worker --%[1]s", flag)
	case "tmp":
		return "on a cluster, the directory for intermediate data is a setting of the workers: fletch worker --dir"
	case "journal", "report":
		return "the masters keep the journal of each job, and fletch job report ID makes a page of it"
	case "check":
		return "fletch run --check JOB tests the job, and needs no cluster"
	case "explain":
		return "fletch run --explain JOB shows what the job would do, and needs no cluster"
	}
	return ""
}

func flagNames(c *cli.Command) (names []string) {
	for _, f := range c.Flags {
		names = append(names, f.Names()...)
	}
	return names
}

// suggestion continues a message with a hint. The hint is a sentence or empty.
func suggestion(hint string) string {
	if hint == "" || strings.Contains(hint, `""`) { // urfave/cli found nothing similar
		return ""
	}
	return "; d" + strings.TrimPrefix(hint, "D")
}

// arguments refuses more arguments than a command takes.
func arguments(c *cli.Context, most int) error {
	if c.NArg() > most {
		return usagef("%s: there are too many arguments, beginning with %q\n\nsee %s --help", c.Command.HelpName, c.Args().Get(most), c.Command.HelpName)
	}
	return nil
}

func usagef(format string, args ...any) error {
	return terminal.Usagef(format, args...)
}
