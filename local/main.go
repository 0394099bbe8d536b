package local

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/auth/mask"
	"fletch/internal/base/diag/failpoint"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/planner"
	"fletch/internal/base/sys/machine"
	"fletch/internal/base/sys/platform"
	"fletch/internal/base/text/terminal"
	"fletch/internal/driver/render"
	"fletch/internal/driver/rerun"
	"fletch/report"
)

// The exit codes of Main.
const (
	ExitDone        = 0
	ExitFailed      = 1   // the job failed
	ExitUsage       = 2   // the arguments or settings are wrong; nothing ran
	ExitInterrupted = 130 // Ctrl-C or a request to terminate
	ExitClosedPipe  = 141 // the reader of standard output has closed the pipe; shells report the same code for SIGPIPE
)

// Main runs a job as a program: it calls declare with the program's arguments, runs the job in this process, and exits.
// The engine's own settings come from the environment: see Settings and RunsEnv. Progress, the summary and errors go
// to standard error. Ctrl-C cancels the job. A second one stops the process immediately.
func Main(declare func(args []string) (*engine.Job, error)) { MainWith(declare, os.Args[1:]) }

// MainWith is like Main, but uses the given arguments instead of the program's.
func MainWith(declare func(args []string) (*engine.Job, error), args []string) {
	status := openStatus()
	code := mainCode(declare, args, status)
	status.ended(code)
	os.Exit(code)
}

func mainCode(declare func(args []string) (*engine.Job, error), args []string, status status) int {
	config, runs, err := mainSettings()
	result := os.Stdout
	if err == nil && config.JSON {
		result, err = reserveStdout()
		result = cmp.Or(status.stdout, result)
	}
	if err != nil {
		printError(os.Stderr, err)
		return ExitUsage
	}
	if status.file == nil { // otherwise fletch run has checked them
		for _, s := range misspelt(os.Environ()) {
			fmt.Fprintf(os.Stderr, "warning: %s\n", s)
		}
	}
	job, err := declareJob(declare, args)
	switch {
	case errors.Is(err, flag.ErrHelp):
		return ExitDone
	case err != nil:
		printError(os.Stderr, withFlagHint(err, status.file != nil, runs))
		if class := fault.ClassOf(err); class == fault.User || class == fault.Permanent {
			return ExitFailed
		}
		return ExitUsage
	}
	if runs.verb != "" {
		return runs.main(interruptible(status), result, job, config)
	}
	if prints, _ := writesStdout(job); prints && !config.Explain {
		if config.stdout, err = reserveForRecords(config, status); err != nil {
			printError(os.Stderr, err)
			return ExitUsage
		}
	}
	machine.LimitProcess(config.MemoryBytes)
	status.outputs(job)
	config.status, config.ownsHeap, config.args = status, true, &args
	ctx := interruptible(status)
	if config.Explain {
		return exitCode(ctx, explain(ctx, result, job, config))
	}
	out, err := show(ctx, result, job, config)
	code := exitCode(ctx, err)
	if code != ExitDone && out.State != report.Succeeded && out.Checkpoints != "" && config.RunID == "" && status.file == nil { // otherwise fletch run names its own command
		command := slices.Concat([]string{"env", "FLETCH_RESUME=1", "FLETCH_CHECKPOINTS=" + out.Checkpoints, os.Args[0]}, args)
		fmt.Fprint(os.Stderr, mask.Own().Text(render.ResumeHint(command)))
	}
	return code
}

// mainSettings reads and checks the environment.
func mainSettings() (config Config, runs runsCommand, err error) {
	if config, err = FromEnv(os.Getenv); err == nil {
		config, err = config.withDefaults()
	}
	if err == nil {
		runs, err = parseRunsCommand(os.Getenv(RunsEnv), config)
	}
	if err == nil && runs.verb == "" {
		err = rerun.CheckRepair(config.RunID, config.Redo, config.Rebuild)
	}
	if err == nil {
		_, err = failpoint.Open()
	}
	return config, runs, err
}

// declareJob declares the job. Its outputs are not known yet, so if an argument is -, what it prints meanwhile goes to standard error.
func declareJob(declare func(args []string) (*engine.Job, error), args []string) (*engine.Job, error) {
	if !slices.ContainsFunc(args, func(arg string) bool { return arg == plan.Stdio || strings.HasSuffix(arg, "="+plan.Stdio) }) {
		return engine.Declare(declare, args)
	}
	stdout, err := reserveStdout()
	if err != nil {
		return nil, err
	}
	job, err := engine.Declare(declare, args)
	return job, errors.Join(err, unix.Dup2(int(stdout.Fd()), 1), stdout.Close())
}

// exitCode returns the exit code for the result of a job, and prints its error.
func exitCode(ctx context.Context, err error) int {
	switch {
	case err == nil:
		return ExitDone
	case errors.Is(err, errClosedPipe) && !hasOtherCause(err):
		return ExitClosedPipe
	case errors.Is(err, errIncomplete) && ctx.Err() != nil:
		printError(os.Stderr, err)
		return ExitInterrupted
	case fault.ClassOf(err) == fault.Cancelled && !errors.Is(err, errClosedPipe): // cancelling is too late once the outputs are being published
		printError(os.Stderr, fmt.Errorf("%w: the job was cancelled and no output was published", context.Cause(ctx)))
		return ExitInterrupted
	default:
		printError(os.Stderr, err)
		return ExitFailed
	}
}

// hasOtherCause reports whether err says more than that the pipe is closed and other outputs are published.
func hasOtherCause(err error) bool {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return slices.ContainsFunc(joined.Unwrap(), hasOtherCause)
	}
	if inner := errors.Unwrap(err); inner != nil {
		return hasOtherCause(inner)
	}
	return !errors.Is(err, unix.EPIPE) && !errors.Is(err, publish.ErrPublished)
}

// reserveForRecords is reserveStdout for a job that writes to the output -.
func reserveForRecords(config Config, status status) (*os.File, error) {
	switch {
	case config.JSON:
		return nil, errors.New("the output - and --json (FLETCH_JSON) both need standard output: leave out --json, or name a directory as the output")
	case status.file != nil && os.Getenv("FLETCH_REPORT") == plan.Stdio:
		return nil, errors.New("the output - and --report - both need standard output: name a file for the report")
	}
	// After 2>&1, standard error may be the closed pipe. Writing to it must not end the process before it has cleaned up.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	stdout, err := reserveStdout()
	return cmp.Or(status.stdout, stdout), err
}

// reserveStdout returns standard output, reserved for the result. Everything else that this process prints there, such as
// the output of the job's functions, goes to standard error from now on.
func reserveStdout() (*os.File, error) {
	fd, err := unix.FcntlInt(1, unix.F_DUPFD_CLOEXEC, 3)
	if err == nil {
		err = unix.Dup2(2, 1)
	}
	if err != nil {
		return nil, fmt.Errorf("reserve standard output for the result: %w", err)
	}
	return os.NewFile(uintptr(fd), "result"), nil
}

// oneInterrupt is how long several signals count as one. A terminal, timeout and fletch run each send a signal to the
// process and one to its group, or pass on the ones that they get.
const oneInterrupt = 500 * time.Millisecond

// interruptible returns a context that ends with the first signal to stop. A later signal ends the process. The signals stay
// caught until the process exits: otherwise the copy that fletch run passes on could kill it before it has reported its exit code.
func interruptible(status status) context.Context {
	ctx, cancel := context.WithCancelCause(context.Background())
	signals := make(chan os.Signal, 2) // never closed
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) { // as it is under nohup
		signal.Notify(signals, syscall.SIGHUP)
	}
	if status.file != nil { // fletch run has started this process
		go platform.WatchParent(ctx, syscall.SIGTERM)
	}
	go func() {
		cancel(fmt.Errorf("received %v", <-signals))
		for first := time.Now(); time.Since(first) < oneInterrupt; {
			<-signals
		}
		status.ended(ExitInterrupted)
		os.Exit(ExitInterrupted)
	}()
	return ctx
}

// explain prints the job's plan.
func explain(ctx context.Context, w io.Writer, job *engine.Job, config Config) error {
	config.progress = render.NewProgress(os.Stderr, render.Display{}) // for warnings
	defer config.progress.Done()
	err := eachTry(ctx, job, config, func(p *prepared) error {
		if err := p.prepare(ctx); err != nil {
			return err
		}
		return cmp.Or(p.explain(w), errExplained)
	})
	if errors.Is(err, errExplained) {
		return nil
	}
	return err
}

// errExplained ends the tries of a run at the first job, which may be one that finishes an earlier run.
var errExplained = errors.New("the plan is printed")

func (p *prepared) explain(w io.Writer) error {
	if p.config.JSON {
		e := json.NewEncoder(terminal.JSON(w))
		e.SetIndent("", "  ")
		notes := append(plan.ListingNotes(p.graph), p.plan.Notes...)
		return e.Encode(render.Plan{Graph: plan.Reordered(p.graph, p.stages), Stages: p.stages, Notes: notes})
	}
	_, err := io.WriteString(w, terminal.Lines(planner.Explain(p.graph, p.plan, plan.Facts{Splits: p.splits, Partitions: p.config.Partitions})))
	return err
}

// show runs the job with progress on standard error. If the result is to be JSON, it writes that to result.
func show(ctx context.Context, result io.Writer, job *engine.Job, config Config) (report.Job, error) {
	display := render.DisplayOf(cmp.Or(config.status.stderr, os.Stderr))
	progress := render.NewProgress(os.Stderr, display)
	config.Log, config.progress = config.mainLog(progress), progress
	onProgress := func(j report.Job) { progress.Update(time.Now(), j) }
	if config.Quiet {
		onProgress = nil
	}
	out, err := run(ctx, job, config, onProgress)
	progress.Done()
	if err != nil && out.State == "" { // it did not start
		out.Name, out.State, out.Error = job.Name(), report.Failed, mask.Own().Text(err.Error())
	}
	unshown := out
	unshown.Warnings = config.warned.Add(out.Warnings...)
	switch {
	case config.Quiet || config.JSON || errors.Is(err, errClosedPipe):
		render.Essentials(os.Stderr, unshown)
	case err != nil:
		render.PartialCounters(os.Stderr, out)
		render.Warnings(os.Stderr, unshown)
	default:
		render.Summary(os.Stderr, unshown)
	}
	if config.JSON {
		failed := render.JSON(result, out)
		if failed != nil && err == nil {
			return out, fmt.Errorf("the job's outputs are published, but: write the result: %w", failed)
		}
		return out, errors.Join(err, failed)
	}
	return out, err
}

// printError prints an error for the user: the message and, for a panic, the lines of the job's code.
func printError(w io.Writer, err error) {
	fmt.Fprintf(w, "error: %s\n", terminal.Lines(mask.Own().Text(err.Error())))
	if op, ok := errors.AsType[*exec.OperatorError](err); ok {
		fmt.Fprint(w, op.Frames())
	}
}
