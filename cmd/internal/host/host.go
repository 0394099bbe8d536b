// Package host is what a program needs to run jobs' plugins: the commands "executor serve", "describe" and "run", each
// of which opens one plugin in a process of its own. Only Fletch itself calls them. The program fletch has them, and so
// has cmd/executor, which fletch build makes for a job whose engine, modules or version of Go are not those of fletch.
package host

import (
	"context"
	"runtime"

	"fletch/cmd/internal/open"
	"fletch/engine"
	"fletch/internal/cluster/plugins"
	"fletch/internal/cluster/submit/describe"
	"fletch/local"
	"fletch/worker/executor"
)

// heapSampleBytes is the distance between two samples of the heap profile. The linker turns that profile off in a program
// that never reads it, but can't know that of a plugin. Go's default costs a job up to 2% of its time.
const heapSampleBytes = 16 << 20

// Main runs a command: serve, describe or run.
func Main(ctx context.Context, args []string) error {
	runtime.MemProfileRate = heapSampleBytes
	code := executor.Code{Check: check, Open: open.Open}
	if len(args) > 0 && args[0] == "run" {
		return run(code, args[1:])
	}
	return executor.RunCommand(ctx, code, args)
}

// run runs a built job in the same way as fletch run runs a package. Once the job has started, it ends the process.
func run(code executor.Code, args []string) error {
	job, err := executor.ParseJobArgs(args)
	if err != nil {
		return err
	}
	local.MainWith(func(args []string) (*engine.Job, error) {
		declare, err := code.Load(job.File, job.SHA256, args)
		if err != nil {
			return nil, err
		}
		return declare(args)
	}, job.Args)
	return nil
}

// check is plugins.Preflight, without what the parent process has checked of the same file.
func check(path, sha256 string) error {
	verified, fits := describe.Verified()
	switch version, err := plugins.FileVersion(path); {
	case err != nil || version != verified:
		_, err := plugins.Preflight(path, sha256)
		return err
	case fits:
		return nil
	default:
		return plugins.Fits(path)
	}
}
