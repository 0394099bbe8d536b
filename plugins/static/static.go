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

	"fletch/local"
	"fletch/plugins/internal/command"
	_ "fletch/storage/az" // any argument of the job may name a store
	_ "fletch/storage/gs"
	_ "fletch/storage/https"
	_ "fletch/storage/s3"
)

// initialised carries the function Job from Main to the command that has opened the job. It is nil unless Fletch has
// started this program as an executor.
var initialised chan command.Declare

func init() { //nolint:gochecknoinits // see the package comment
	if len(os.Args) < 3 || os.Args[1] != "executor" || !command.Is(os.Args[2]) {
		return
	}
	initialised = make(chan command.Declare)
	opened := make(chan struct{})
	code := command.Code{
		Check: func(string, string) error { return nil }, // the plugin is only a manifest
		Open: func(_ string, args []string) (command.Declare, error) {
			command.SetArgs(name(), args)
			close(opened)
			return <-initialised, nil
		},
	}
	go execute(code, os.Args[2:])
	<-opened
}

// execute runs an executor's command, and ends the process.
func execute(code command.Code, args []string) {
	if err := command.Run(context.Background(), code, args); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

// name returns the name that go build would give the job's program.
func name() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		return path.Base(info.Path)
	}
	return "job"
}

// Main is the main function of a static job. Unless the program is an executor, it calls the job's own main function,
// or local.Main if that is nil.
func Main(job command.Declare, main func()) {
	switch {
	case initialised != nil:
		initialised <- job
		select {} // execute ends the process
	case main != nil:
		main()
	default:
		local.Main(job)
	}
}
