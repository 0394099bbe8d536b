// Package host is what a program needs to run jobs' plugins: the commands "executor serve", "describe" and "run", each of which
// opens one plugin in a process of its own. Only Fletch itself calls them. The program fletch has them, and so has cmd/executor,
// which fletch build makes for a job whose engine, modules or version of Go are not those of fletch. This package is not an API.
package host

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"os/signal"
	"syscall"

	"fletch/engine"
	"fletch/fault"
	"fletch/internal/diag/failpoint"
	"fletch/internal/submit/describe"
	"fletch/local"
	"fletch/plugins"
	"fletch/plugins/open"
	"fletch/worker/executor"
)

// Main runs a command: serve, describe or run.
func Main(ctx context.Context, args []string) error {
	if len(args) == 0 {
		return errors.New("the executor's command is missing: only fletch itself starts executors")
	}
	switch args[0] {
	case "serve":
		return serve(ctx)
	case "describe":
		return answer(args[1:])
	case "run":
		return run(args[1:])
	}
	return fmt.Errorf("the executor has no command %q: it is from another version of fletch", args[0])
}

// load checks and opens a plugin. Errors have class fault.Permanent, because another try would use the same file.
func load(path, sha256 string, args []string) (func(args []string) (*engine.Job, error), error) {
	if err := check(path, sha256); err != nil {
		return nil, fault.WithClass(fault.Permanent, err)
	}
	declare, err := open.Open(path, args)
	return declare, fault.WithClass(fault.Permanent, err)
}

// check is plugins.Preflight, but does not hash a file that the parent process has verified.
func check(path, sha256 string) error {
	if version, err := plugins.FileVersion(path); err == nil && version == describe.Verified() {
		return plugins.Fits(path)
	}
	_, err := plugins.Preflight(path, sha256)
	return err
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

// inheritedSocket returns a socket that the parent process has passed.
func inheritedSocket(fd int, name string) (*net.UnixConn, error) {
	f := inherited(fd, name)
	conn, err := net.FileConn(f)
	if err := errors.Join(err, f.Close()); err != nil {
		return nil, fmt.Errorf("descriptor %d is not the socket that a worker passes to its executor: %w", fd, err)
	}
	socket, ok := conn.(*net.UnixConn)
	if !ok {
		return nil, errors.Join(fmt.Errorf("descriptor %d is not a Unix socket", fd), conn.Close())
	}
	return socket, nil
}

// serve is the main function of a worker's child process: see package executor.
func serve(ctx context.Context) error {
	if _, err := failpoint.Open(); err != nil {
		return err
	}
	agent, err := inheritedSocket(3, "agent")
	if err != nil {
		return err
	}
	files, err := inheritedSocket(4, "descriptors")
	if err != nil {
		return errors.Join(err, agent.Close())
	}
	// When a service is stopped, systemd sends SIGTERM to all of its processes by default. This process ends when the
	// agent tells it to.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM)
	return executor.Serve(context.WithoutCancel(ctx), executor.Config{Open: open.Open, Agent: agent, Files: files})
}

// answer is the main function of describe.Job's child process.
func answer(args []string) error {
	j, err := parsePluginJob(args)
	if err != nil {
		return err
	}
	return describe.Answer(inherited(3, "answer"), load, j.file, j.sha256, j.args)
}

// run runs a plugin in the same way as fletch run runs a program.
func run(args []string) error {
	j, err := parsePluginJob(args)
	if err != nil {
		return err
	}
	local.MainWith(func(args []string) (*engine.Job, error) {
		declare, err := load(j.file, j.sha256, args)
		if err != nil {
			return nil, err
		}
		return declare(args)
	}, j.args)
	return nil // not reached
}
