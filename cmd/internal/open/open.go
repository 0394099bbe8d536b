// Package open opens a job's plugin. It is separate from package plugins because it imports Go's package plugin, which
// makes a program large and requires cgo.
package open

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"plugin"
	"runtime"
	"runtime/debug"
	"strings"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/cluster/plugins"
)

// Open loads a plugin that has passed plugins.Preflight, and returns its function Job, which must be called with these
// arguments. Open runs the plugin's initialisation.
//
// A process can open only one plugin, and only once: loaded code stays, and after a panic in the initialisation a
// second attempt would hang. Call Open before most other work of the process; interfaces says why.
func Open(path string, args []string) (job func(args []string) (*engine.Job, error), err error) {
	becomeProgram(path, args)
	runtime.KeepAlive(interfaces)
	if this, err := plugins.ThisBuild(); err == nil && this.Settings["CGO_ENABLED"] != "1" {
		return nil, fault.WithClass(fault.Permanent, plugins.ErrNoCgo)
	}
	p, err := loadWithDuplicates(path)
	if err != nil {
		return nil, err
	}
	symbol, err := p.Lookup("Job")
	if err != nil {
		return nil, userf("the plugin %s has no function Job: declare func Job(args []string) (*engine.Job, error) in its package", path)
	}
	job, ok := symbol.(func(args []string) (*engine.Job, error))
	if !ok {
		what := strings.TrimPrefix(fmt.Sprintf("%T", symbol), "*") // for a variable, Lookup returns its address
		return nil, userf("the plugin %s has a Job of type %s: it must be func(args []string) (*engine.Job, error)", path, what)
	}
	return job, nil
}

func userf(format string, args ...any) error {
	return fault.WithClass(fault.User, fmt.Errorf(format, args...))
}

// loadWithDuplicates lets the plugin register protobuf names that this program has too, as a job does that generates
// its own code for one of gRPC's or Google's files. As a separate program, the job has no such conflict.
func loadWithDuplicates(path string) (*plugin.Plugin, error) {
	const policy = "GOLANG_PROTOBUF_REGISTRATION_CONFLICT"
	if _, chosen := os.LookupEnv(policy); !chosen && os.Setenv(policy, "warn") == nil {
		defer os.Unsetenv(policy) //nolint:errcheck // it never fails on Linux
	}
	return load(path)
}

// errExited means that the initialisation ended its goroutine.
var errExited = errors.New("a function init called runtime.Goexit")

// load loads the plugin. If the initialisation panics or calls runtime.Goexit, load returns an error.
func load(path string) (p *plugin.Plugin, err error) {
	ended := make(chan struct{}) // closed when the goroutine ends
	go func() {
		defer close(ended)
		err = fault.WithClass(fault.User, &exec.OperatorError{Op: "the plugin's initialisation", Err: errExited})
		defer func() {
			if v := recover(); v != nil {
				stack, _, _ := bytes.Cut(debug.Stack(), []byte("\nplugin.")) // the callers of the initialisation are not relevant
				err = fault.WithClass(fault.User, &exec.OperatorError{Op: "the plugin's initialisation", Err: &exec.PanicError{Value: v}, Stack: stack})
			}
		}()
		if p, err = plugin.Open(path); err != nil {
			err = fault.WithClass(fault.Permanent, fmt.Errorf("open the plugin %s: %w; rebuild it with this fletch: fletch build JOB -o FILE.so", path, err))
		}
	}()
	<-ended
	return p, err
}
