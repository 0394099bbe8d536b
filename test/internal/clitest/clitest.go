// Package clitest builds the fletch command for a package's tests, and runs testscript files against it.
package clitest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"go.uber.org/goleak"

	"fletch/test/harness"
)

// Main sets these variables.
var (
	// Environment puts the built fletch first in PATH, and shares compiled packages and built jobs with other tests.
	Environment []string

	bin        string // a temporary directory that contains the built fletch
	repository string
)

// Main is the body of a package's TestMain.
func Main(m *testing.M) {
	if err := build(); err != nil {
		fmt.Fprintln(os.Stderr, errors.Join(err, os.RemoveAll(bin)))
		os.Exit(1)
	}
	goleak.VerifyTestMain(m, goleak.Cleanup(func(code int) {
		if err := os.RemoveAll(bin); err != nil {
			fmt.Fprintln(os.Stderr, err)
			code = 1
		}
		os.Exit(code)
	}))
}

func build() (err error) {
	if bin, err = os.MkdirTemp("", "fletch-cli-"); err != nil {
		return err
	}
	if repository, err = harness.ModuleDir(); err != nil {
		return err
	}
	if Environment, err = harness.CacheEnvironment(); err != nil {
		return err
	}
	Environment = append(Environment, "PATH="+bin+string(filepath.ListSeparator)+os.Getenv("PATH"))
	return harness.BuildFletch(Fletch())
}

// Fletch returns the path of the built program.
func Fletch() string { return filepath.Join(bin, "fletch") }
