// Package cli tests the command fletch as a user meets it: a built binary, real jobs, real signals and full disks.
package cli

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	"go.uber.org/goleak"

	"fletch/test/harness"
)

var update = flag.Bool("update", false, "write what the commands print into the scripts, where they compare files")

// bin is the directory of the built fletch; cache is where it keeps the jobs that it builds.
var bin, cache string

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "fletch-cli-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	bin = filepath.Join(dir, "bin")
	cache, err = harness.Cache()
	if err := errors.Join(err, os.Mkdir(bin, 0o700), harness.BuildFletch(filepath.Join(bin, "fletch"))); err != nil {
		fmt.Fprintln(os.Stderr, errors.Join(err, os.RemoveAll(dir)))
		os.Exit(1)
	}
	goleak.VerifyTestMain(m, goleak.Cleanup(func(code int) {
		os.RemoveAll(dir)
		os.Exit(code)
	}))
}

func TestScripts(t *testing.T) {
	testscript.Run(t, testscript.Params{
		UpdateScripts:       *update,
		Dir:                 "testdata/script",
		Setup:               setup,
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"fletch":   runFletch,
			"error":    oneError,
			"nothing":  nothingLeft,
			"compress": compress,
			"damage":   damage,
			"signal":   signalFletch,
			"samples":  printSamples,

			"until":     fletchUntil,
			"latest":    latestJob,
			"leader":    clusterLeader,
			"interrupt": interruptFletch,
			"unstaged":  awaitUnstaged,
		},
	})
}

// setup gives a script the built fletch, the jobs, and directories that it can watch: spill for intermediate data, results for outputs.
func setup(e *testscript.Env) error {
	repository, err := filepath.Abs("../..")
	if err != nil {
		return err
	}
	for _, dir := range []string{"spill", "results"} {
		if err := os.Mkdir(filepath.Join(e.WorkDir, dir), 0o777); err != nil {
			return err
		}
	}
	e.Setenv("PATH", bin+string(filepath.ListSeparator)+e.Getenv("PATH"))
	e.Setenv("REPOSITORY", repository)
	e.Setenv("JOBS", filepath.Join(repository, "test", "cli", "testdata", "jobs"))
	e.Setenv("WORDCOUNT", filepath.Join(repository, "examples", "wordcount"))
	e.Setenv("FLETCH_TMP", filepath.Join(e.WorkDir, "spill"))
	e.Setenv("XDG_CACHE_HOME", cache)
	e.Setenv("XDG_STATE_HOME", filepath.Join(e.WorkDir, "state"))
	for _, name := range []string{"GOCACHE", "GOMODCACHE", "GOFLAGS"} {
		value, err := goEnv(name)
		if err != nil {
			return err
		}
		e.Setenv(name, value)
	}
	e.Values[environment{}] = e.Vars
	e.Defer(stopCluster(e))
	return nil
}

func goEnv(name string) (string, error) {
	out, err := exec.Command("go", "env", name).Output()
	return strings.TrimSpace(string(out)), err
}

// runFletch is the command
//
//	fletch CODE ARGUMENT...
//
// which runs fletch and checks that it ends with CODE. The commands stdout, stderr and error examine what it printed.
func runFletch(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) == 0 {
		ts.Fatalf("usage: fletch CODE ARGUMENT...")
	}
	code := 0
	if err := ts.Exec("fletch", args[1:]...); err != nil {
		var exit *exec.ExitError
		if !errors.As(err, &exit) {
			ts.Fatalf("fletch: %v", err)
		}
		code = exit.ExitCode()
	}
	wantCode(ts, args[0], code)
}

func wantCode(ts *testscript.TestScript, want string, code int) {
	if want != strconv.Itoa(code) {
		ts.Fatalf("fletch ended with exit code %d, want %s\n%s", code, want, ts.ReadFile("stderr"))
	}
}

// oneError is the command
//
//	error PATTERN
//
// which checks that one line of stderr begins with "error: " and that the rest of it matches PATTERN.
func oneError(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 1 {
		ts.Fatalf("usage: error PATTERN")
	}
	var found []string
	for line := range strings.Lines(ts.ReadFile("stderr")) {
		if text, ok := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "error: "); ok {
			found = append(found, text)
		}
	}
	if len(found) != 1 || !regexp.MustCompile(args[0]).MatchString(found[0]) {
		ts.Fatalf("errors %q, want one that matches %q\n%s", found, args[0], ts.ReadFile("stderr"))
	}
}

// nothingLeft is the command
//
//	nothing [but NAME...]
//
// which checks that spill is empty, and that results has only those names.
func nothingLeft(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) > 0 && args[0] != "but" {
		ts.Fatalf("usage: nothing [but NAME...]")
	}
	for _, dir := range []string{"spill", "results"} {
		entries, err := os.ReadDir(ts.MkAbs(dir))
		ts.Check(err)
		for _, e := range entries {
			if dir != "results" || !slices.Contains(args, e.Name()) {
				ts.Fatalf("%s is left", filepath.Join(dir, e.Name()))
			}
		}
	}
}
