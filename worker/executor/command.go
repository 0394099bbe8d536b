package executor

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"os/signal"
	"syscall"

	"fletch/internal/base/diag/failpoint"
	"fletch/internal/cluster/submit/describe"
)

// RunCommand runs the command that the first argument names, in a process that Fletch has started for one job's code.
// "serve" is a worker's executor, and "describe" is the child process of describe.Job.
func RunCommand(ctx context.Context, code Code, args []string) error {
	if len(args) == 0 {
		return errors.New("the executor's command is missing: only fletch itself starts executors")
	}
	switch name := args[0]; name {
	case "serve":
		return serveParent(ctx, code)
	case "describe":
		job, err := ParseJobArgs(args[1:])
		if err != nil {
			return err
		}
		return describe.Answer(inherited(3, "answer"), code.Load, job.File, job.SHA256, job.Args)
	default:
		return fmt.Errorf("the executor has no command %q: it is from another version of fletch", name)
	}
}

// JobArgs is a built job with its arguments. Its form on a command line is [--sha256 DIGEST] FILE -- ARGUMENTS.
type JobArgs struct {
	SHA256 string
	File   string
	Args   []string
}

// ParseJobArgs parses what follows the name of a command.
func ParseJobArgs(args []string) (job JobArgs, err error) {
	flags := flag.NewFlagSet("executor", flag.ContinueOnError)
	flags.StringVar(&job.SHA256, "sha256", "", "the `DIGEST` of the plugin")
	if err := flags.Parse(args); err != nil {
		return job, err
	}
	if flags.NArg() < 2 || flags.Arg(1) != "--" {
		return job, errors.New("executor: want FILE -- ARGUMENTS")
	}
	job.File, job.Args = flags.Arg(0), flags.Args()[2:]
	return job, nil
}

// serveParent serves the agent that has started this process.
func serveParent(ctx context.Context, code Code) error {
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
	return Serve(context.WithoutCancel(ctx), Config{Open: code.Open, Agent: agent, Files: files})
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

// inherited returns a descriptor that the parent process has passed. Processes that the job's code starts do not
// inherit it.
func inherited(fd int, name string) *os.File {
	syscall.CloseOnExec(fd)
	return os.NewFile(uintptr(fd), name)
}
