// Package static makes a job's own program an executor. fletch build links it into a job that can't be a plugin, and
// replaces the job's function main with a call of Main. This package is not an API.
//
// A plugin's packages are initialised when it is opened, and find the job's arguments in os.Args. An executor learns
// these arguments from its worker, long after it has started. To give a static job the same start, this package's init
// function runs the executor and blocks until the job is opened. The job's packages import this one, so they wait too.
package static

import (
	"context"
	"fmt"
	"os"
	"path"
	"runtime/debug"

	_ "fletch/storage/az" // any argument of the job may name a store
	_ "fletch/storage/gs"
	_ "fletch/storage/https"
	_ "fletch/storage/s3"
	"fletch/worker/executor"
)

var (
	// initialised carries the function Job from Main to the command that has opened the job. It is nil unless Fletch
	// has started this program as an executor.
	initialised chan executor.Declare
	// byFletchRun is set if fletch run has started this program. As with a plugin, the job's main is then not called.
	byFletchRun bool
)

func init() { //nolint:gochecknoinits // see the package comment
	if len(os.Args) < 3 || os.Args[1] != "executor" {
		return
	}
	switch os.Args[2] {
	case "serve", "describe":
		startCommand(os.Args[2:])
	case "run":
		job, err := executor.ParseJobArgs(os.Args[3:])
		if err != nil {
			fail(err)
		}
		executor.SetArgs(name(), job.Args)
		byFletchRun = true
	}
}

// startCommand starts an executor's command, which ends the process. It returns when the command opens the job.
func startCommand(args []string) {
	initialised = make(chan executor.Declare)
	opened := make(chan struct{})
	code := executor.Code{
		Check: func(string, string) error { return nil }, // the plugin is only a manifest
		Open: func(_ string, args []string) (executor.Declare, error) {
			executor.SetArgs(name(), args)
			close(opened)
			return <-initialised, nil
		},
	}
	go func() {
		if err := executor.RunCommand(context.Background(), code, args); err != nil {
			fail(err)
		}
		os.Exit(0)
	}()
	<-opened
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, "error:", err)
	os.Exit(1)
}

// name returns the name that go build would give the job's program.
func name() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		return path.Base(info.Path)
	}
	return "job"
}

// Main is the main function of a static job. Unless Fletch has started the program, it calls the job's own main
// function, or runLocally if that is nil. The caller passes local.Main, because local/modules.go imports this package.
func Main(job executor.Declare, main func(), runLocally func(executor.Declare)) {
	switch {
	case initialised != nil:
		initialised <- job
		select {} // the command ends the process
	case main != nil && !byFletchRun:
		main()
	default:
		runLocally(job)
	}
}
