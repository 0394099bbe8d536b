package build

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"fletch/cmd/fletch/internal/source"
)

// Config says what to build.
type Config struct {
	// Package is the job's package: a directory or an import path.
	Package string
	// Dir keeps what was built, so that an unchanged job is not linked again. Only one Build may use it at a time.
	Dir string
	// Log receives notes, such as that the first build takes long because it compiles everything. It also receives warnings about
	// calls that may return another value on each worker, or about code that differs from what go build compiles.
	Log io.Writer
	// Quiet leaves only the warnings.
	Quiet bool
	// Variables are the names of the variables and secrets that the job will have on each worker, and HasFiles says that it ships files.
	// Reading these causes no warning.
	Variables []string
	HasFiles  bool

	Form    Form
	Purpose Purpose
	// Workers are the platforms of the cluster's workers, such as linux/arm64. It is empty if they are unknown.
	Workers []string
}

// Job is a built job.
type Job struct {
	Plugin  string // the plugin's file
	Program string // the program that opens it
	// Static says that the job's code is in the program. The plugin is then only a manifest.
	Static bool
	// Describer is the same job built for this machine. It is empty unless the program is for workers of another platform.
	Describer string
	// ProgramSum is the SHA-256 of the program if that was just checked, and otherwise empty.
	ProgramSum string
	// Final says that nothing will change the bytes of the plugin's file, though its name may be removed.
	Final bool
	// Fits says that Plugin has passed plugins.Fits in this program. If it is Final, this program has also built it.
	Fits bool
}

// Build builds a job. The same source gives the same bytes.
// The error is a *terminal.UsageError if the package is not that of a job, or
// can't be built in the form that is needed.
func Build(ctx context.Context, config Config) (job *Job, err error) {
	tool, err := source.FindTool()
	if err != nil {
		return nil, err
	}
	slow := announceIfSlow(config)
	defer slow.Stop()
	b := &builder{config: config, tool: tool}
	if job, err = b.build(ctx); err != nil {
		return nil, err
	}
	slow.Stop()
	if b.note != "" && !config.Quiet {
		fmt.Fprintln(config.Log, b.note)
	}
	for _, warning := range b.warnings {
		fmt.Fprintln(config.Log, "warning:", warning)
	}
	warnNondeterminism(b.job, config)
	return job, nil
}

// announceIfSlow tells the user that a build is running, unless the timer is stopped soon.
func announceIfSlow(config Config) *time.Timer {
	return time.AfterFunc(2*time.Second, func() {
		if !config.Quiet {
			fmt.Fprintf(config.Log, "building %s (the first time takes about a minute) ...\n", config.Package)
		}
	})
}

// builder builds one job.
type builder struct {
	config Config
	tool   *source.Tool
	work   *workspace
	job    *source.Package
	linked *linked // what the job links

	user     *settings
	linker   linkerFlags
	packages listing // what the plugin is compiled from
	godebug  string  // the job's defaults for GODEBUG
	note     string  // for the user
	warnings []string
}

// location returns the directory in which the go tool runs, and the job's package as its argument.
func (b *builder) location() (dir, pattern string) {
	if info, err := os.Stat(b.config.Package); err == nil && info.IsDir() {
		return b.config.Package, "."
	}
	return "", b.config.Package
}

// readSettings reads the user's settings for the job's directory.
func (b *builder) readSettings(ctx context.Context) (err error) {
	dir, _ := b.location()
	if b.user, err = readSettings(ctx, b.tool, dir, b.config.Dir); err != nil {
		return fmt.Errorf("find the module of %s: %w", b.config.Package, err)
	}
	return nil
}
