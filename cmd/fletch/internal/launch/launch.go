package launch

import (
	"context"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"fletch/internal/base/auth/mask"
	"fletch/internal/base/text/terminal"
	"fletch/local"
)

// Config says what to run.
type Config struct {
	Job    string       // a directory or an import path as for go build, or a file from fletch build
	Args   []string     // the job's arguments
	Env    []string     // the job's variables and the engine's settings, as NAME=value; they override this process's environment
	Mask   *mask.Mask   // for what the job prints; nil if it has no secrets
	Local  local.Config // the same settings, parsed
	Runs   string       // the value of local.RunsEnv; empty to run the job
	Stderr io.Writer    // receives messages before the job starts
	// Resumable is called with the job's checkpoint directory if the job has not succeeded, and can be resumed. It may be nil.
	Resumable func(dir string)
}

// ErrInterrupted means that a signal ended the run before the job could report it.
var ErrInterrupted = errors.New("interrupted")

// Run builds the job's package if necessary and runs the job. If the child reported a result, Run returns its exit
// code. Otherwise it returns the error of the build or of the child.
func Run(ctx context.Context, config Config) (code int, err error) {
	signals := make(chan os.Signal, 8) // never closed
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	defer signal.Stop(signals)
	if config.Mask != nil { // the relay's write to a closed pipe must not end this process
		signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	}

	p, err := prepare(ctx, config)
	if err == nil {
		err = p.checkSupports(config)
	}
	if err != nil {
		return 0, errors.Join(err, p.release())
	}
	c, err := start(ctx, p, config)
	if err != nil {
		return 0, err
	}
	return c.wait(signals)
}

// prepare returns the program of the job.
func prepare(ctx context.Context, config Config) (program, error) {
	switch isBuilt, err := IsBuilt(config.Job); {
	case err != nil:
		return program{}, err
	case isBuilt:
		return open(config.Job)
	}
	building, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	slow := time.AfterFunc(time.Second, func() {
		if !config.Local.Quiet {
			fmt.Fprintf(config.Stderr, "building %s ...\n", config.Job)
		}
	})
	defer slow.Stop()
	p, err := compile(building, config.Job)
	if building.Err() != nil {
		return p, fmt.Errorf("%w: %s", ErrInterrupted, nothingPublished)
	}
	return p, err
}

// IsBuilt reports whether a job is given as a file from fletch build, and not as a package. A name that ends in .so must
// exist.
func IsBuilt(job string) (bool, error) {
	info, err := os.Stat(job)
	switch {
	case !strings.HasSuffix(job, ".so"):
		return err == nil && info.Mode().IsRegular() && isELF(job), nil
	case err != nil:
		return false, terminal.Usagef("open the plugin: %w", err)
	}
	return !info.IsDir(), nil
}

// isELF tells a program from a source file, for which the build has a better error.
func isELF(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	magic := make([]byte, len(elf.ELFMAG))
	_, err = io.ReadFull(f, magic)
	return err == nil && string(magic) == elf.ELFMAG
}
