package executor

import (
	"flag"
	"os"

	"fletch/engine"
	"fletch/fault"
)

// Declare is a job's function Job.
type Declare = func(args []string) (*engine.Job, error)

// Opener opens a plugin and returns its function Job, which is called with these arguments. The plugin's code also
// finds them in os.Args.
type Opener = func(path string, args []string) (Declare, error)

// Code gives a process the code of a job, which is in a plugin or in the program itself (see package static).
type Code struct {
	// Check checks a plugin before it is opened, unless a worker has done so. The SHA-256 may be empty.
	Check func(path, sha256 string) error
	// Open initialises the job's packages, which find these arguments in os.Args. It is called at most once.
	Open Opener
}

// Load checks and opens a plugin. Errors have class fault.Permanent, because another try would use the same file.
func (c Code) Load(path, sha256 string, args []string) (Declare, error) {
	if err := c.Check(path, sha256); err != nil {
		return nil, fault.WithClass(fault.Permanent, err)
	}
	declare, err := c.Open(path, args)
	return declare, fault.WithClass(fault.Permanent, err)
}

// SetArgs gives a job's code the same os.Args as a separate program would have: the job's name and arguments. Package
// flag parses the flags that the code declares from them.
func SetArgs(name string, args []string) {
	os.Args = append([]string{name}, args...)
	flag.CommandLine.Init(name, flag.ExitOnError)
}
