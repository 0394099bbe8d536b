package local

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"fletch/engine"
	"fletch/internal/base/auth/mask"
	"fletch/internal/base/text/terminal"
	"fletch/internal/driver/render"
	"fletch/report"
)

// RunsEnv names the variable that makes Main perform a command of fletch runs instead of running the job. Its value is
// "list", "show", "find FILE" or "abandon".
const RunsEnv = "FLETCH_RUNS"

// runsCommand is the value of RunsEnv. It is zero if the job is to run.
type runsCommand struct{ verb, file string }

func parseRunsCommand(text string, config Config) (c runsCommand, _ error) {
	c.verb, c.file, _ = strings.Cut(text, " ")
	findsFile := c.verb == "find" && c.file != ""
	switch {
	case !findsFile && !slices.Contains([]string{"", "list", "show", "abandon"}, text):
		return c, fmt.Errorf("%s=%s: want list, show, abandon, or find and the name of a file", RunsEnv, text)
	case c.verb == "show" && config.RunID == "":
		return c, fmt.Errorf("%s=show needs the name of a run in FLETCH_RUN_ID", RunsEnv)
	case c.verb == "abandon" && config.Explain:
		return c, errors.New("FLETCH_EXPLAIN is set, but abandoning a run has no preview: unset the variable")
	}
	return c, nil
}

// main performs the command, prints its result to w, and returns the exit code.
func (c runsCommand) main(ctx context.Context, w io.Writer, job *engine.Job, config Config) int {
	config.progress = render.NewProgress(os.Stderr, render.Display{}) // for warnings
	defer config.progress.Done()
	perform := c.inspect
	if c.verb == "abandon" {
		perform = abandonAndPrint
	}
	err := perform(ctx, w, job, config)
	if err == nil {
		return ExitDone
	}
	printError(os.Stderr, err)
	if ctx.Err() != nil {
		return ExitInterrupted
	}
	return ExitFailed
}

func (c runsCommand) inspect(ctx context.Context, w io.Writer, job *engine.Job, config Config) (err error) {
	var found report.Runs
	text := render.RunDetails
	if c.verb == "list" {
		config.RunID, text = "", render.RunTable
	}
	if c.verb == "find" {
		found, err = FindRuns(ctx, job, config, c.file)
	} else {
		found, err = Runs(ctx, job, config)
	}
	if err == nil {
		err = printResult(w, config, found, text)
	}
	config.warn(found.Warnings...)
	switch {
	case err != nil:
		return err
	case len(found.Errors) > 0:
		return fmt.Errorf("the result is incomplete: %s", strings.Join(found.Errors, "\n"))
	case len(found.Runs) == 0 && c.verb == "show":
		return fmt.Errorf("the job's outputs have no run %s: fletch runs list shows the names", config.RunID)
	case len(found.Runs) == 0 && c.verb == "find":
		return notFoundError(&found)
	}
	return nil
}

// notFoundError says why no run was found for a file.
func notFoundError(found *report.Runs) error {
	if found.Unread != nil {
		return fmt.Errorf("%s is not yet read: it is new input for the next run", found.File)
	}
	advice := "check that the job has the arguments of its runs"
	if filepath.IsAbs(found.File) {
		if info, err := os.Stat(found.File); errors.Is(err, os.ErrNotExist) {
			advice = "it does not exist, so check its path"
		} else if err == nil && info.IsDir() {
			advice = "it is a directory, so name a file in it"
		}
	}
	return fmt.Errorf("no run is known to have read or written %s: %s", found.File, advice)
}

func abandonAndPrint(ctx context.Context, w io.Writer, job *engine.Job, config Config) error {
	answers := bufio.NewScanner(os.Stdin)
	result, err := Abandon(ctx, job, config, func(question string) bool { return ask(ctx, question, answers) })
	if err != nil {
		return err
	}
	return printResult(w, config, result, render.AbandonedSummary)
}

// ask asks a question on standard error. The end of the input means no, and so does an interrupt.
func ask(ctx context.Context, question string, answers *bufio.Scanner) (yes bool) {
	if ctx.Err() != nil {
		return false
	}
	fmt.Fprintf(os.Stderr, "%s [yes/no] ", terminal.Lines(mask.Own().Text(question)))
	defer fmt.Fprintln(os.Stderr)
	scanned := make(chan bool, 1) // never closed
	// A read of standard input can't be cancelled. After an interrupt, it ends with the process.
	go func() { scanned <- answers.Scan() }()
	select {
	case ok := <-scanned:
		answer := strings.ToLower(strings.TrimSpace(answers.Text()))
		return ok && (answer == "yes" || answer == "y")
	case <-ctx.Done():
		return false
	}
}

// printResult prints a result as JSON, or else as text.
func printResult[T any](w io.Writer, config Config, result T, text func(io.Writer, T)) error {
	var printed bytes.Buffer
	if config.JSON {
		if err := terminal.PrintJSON(&printed, result); err != nil {
			return err
		}
	} else {
		text(&printed, result)
	}
	if _, err := io.WriteString(w, mask.Own().Text(printed.String())); err != nil {
		return fmt.Errorf("write the result: %w", err)
	}
	return nil
}
