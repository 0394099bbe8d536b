// Package command has the commands "executor serve", "describe" and "run", each of which runs the code of one job in a
// process of its own. Only Fletch itself calls them. The code is in a plugin (package host) or in the program (package
// static).
package command

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"syscall"

	"fletch/engine"
	"fletch/fault"
	"fletch/internal/submit/describe"
	"fletch/local"
)

// Declare is a job's function Job.
type Declare = func(args []string) (*engine.Job, error)

// Code gives the commands the code of a job.
type Code struct {
	// Check checks a plugin before it is opened, unless a worker has done so. The SHA-256 may be empty.
	Check func(path, sha256 string) error
	// Open initialises the job's packages, which find these arguments in os.Args. It is called at most once.
	Open func(path string, args []string) (Declare, error)
}

// Is reports whether name is one of the commands.
func Is(name string) bool { return name == "serve" || name == "describe" || name == "run" }

// Run runs the command that the first argument names.
func Run(ctx context.Context, code Code, args []string) error {
	if len(args) == 0 {
		return errors.New("the executor's command is missing: only fletch itself starts executors")
	}
	name := args[0]
	if !Is(name) {
		return fmt.Errorf("the executor has no command %q: it is from another version of fletch", name)
	}
	if name == "serve" {
		return serve(ctx, code)
	}
	j, err := parsePluginJob(args[1:])
	if err != nil {
		return err
	}
	if name == "describe" { // this is describe.Job's child process
		return describe.Answer(inherited(3, "answer"), code.load, j.file, j.sha256, j.args)
	}
	run(code, j)
	return nil // not reached
}

// load checks and opens a plugin. Errors have class fault.Permanent, because another try would use the same file.
func (c Code) load(path, sha256 string, args []string) (Declare, error) {
	if err := c.Check(path, sha256); err != nil {
		return nil, fault.WithClass(fault.Permanent, err)
	}
	declare, err := c.Open(path, args)
	return declare, fault.WithClass(fault.Permanent, err)
}

// SetArgs gives a job's code the same os.Args as a separate program would have: the job's name and arguments. Package
// flag parses the flags that the code declares from them.
func SetArgs(name string, args []string) {
	os.Args = append([]string{name}, args...)
	flag.CommandLine.Init(name, flag.ExitOnError)
}

// pluginJob is a plugin with the job's arguments. Its form on a command line is [--sha256 DIGEST] FILE -- ARGUMENTS.
type pluginJob struct {
	sha256 string
	file   string
	args   []string
}

func parsePluginJob(args []string) (j pluginJob, err error) {
	flags := flag.NewFlagSet("executor", flag.ContinueOnError)
	flags.StringVar(&j.sha256, "sha256", "", "the `DIGEST` of the plugin")
	if err := flags.Parse(args); err != nil {
		return j, err
	}
	if flags.NArg() < 2 || flags.Arg(1) != "--" {
		return j, errors.New("executor: want FILE -- ARGUMENTS")
	}
	j.file, j.args = flags.Arg(0), flags.Args()[2:]
	return j, nil
}

// inherited returns a descriptor that the parent process has passed. Processes that the job's code starts do not
// inherit it.
func inherited(fd int, name string) *os.File {
	syscall.CloseOnExec(fd)
	return os.NewFile(uintptr(fd), name)
}

// run runs a built job in the same way as fletch run runs a package.
func run(code Code, j pluginJob) {
	local.MainWith(func(args []string) (*engine.Job, error) {
		declare, err := code.load(j.file, j.sha256, args)
		if err != nil {
			return nil, err
		}
		return declare(args)
	}, j.args)
}
