package clitest

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"fletch/test/harness"
)

var update = flag.Bool("update", false, "write what the commands print into the scripts, where they compare files")

// Commands are the commands of scripts, by name.
type Commands = map[string]func(ts *testscript.TestScript, negated bool, args []string)

// RunScripts runs the scripts in a directory. They may use the commands fletch, error and nothing, and the extra ones.
func RunScripts(t *testing.T, dir string, extra Commands) {
	commands := Commands{"fletch": runFletch, "error": oneError, "nothing": nothingLeft}
	maps.Copy(commands, extra)
	testscript.Run(t, testscript.Params{
		UpdateScripts:       *update,
		Dir:                 dir,
		Setup:               setup,
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		Cmds:                commands,
	})
}

// setup gives a script the built fletch, the jobs, and two directories to watch: spill for intermediate data, and
// results for outputs.
func setup(e *testscript.Env) error {
	for _, dir := range []string{"spill", "results"} {
		if err := os.Mkdir(filepath.Join(e.WorkDir, dir), 0o777); err != nil {
			return err
		}
	}
	e.Vars = append(e.Vars, Environment...)
	e.Setenv("REPOSITORY", repository)
	e.Setenv("JOBS", filepath.Join(repository, "test", "cli", "testdata", "jobs"))
	e.Setenv("WORDCOUNT", filepath.Join(repository, "examples", "wordcount"))
	e.Setenv("FLETCH_TMP", filepath.Join(e.WorkDir, "spill"))
	e.Setenv("XDG_STATE_HOME", filepath.Join(e.WorkDir, "state"))
	e.Values[environmentKey{}] = slices.Clip(e.Vars)
	e.Defer(func() {
		if err := StopCluster(e.Vars); err != nil {
			e.T().Fatal(err)
		}
	})
	return nil
}

type environmentKey struct{}

// ScriptEnvironment returns the variables with which a script began.
func ScriptEnvironment(ts *testscript.TestScript) []string {
	return ts.Value(environmentKey{}).([]string)
}

// StopCluster stops the local cluster that commands with this environment may have left.
func StopCluster(environment []string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*harness.Timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, Fletch(), "cluster", "down")
	cmd.Env = environment
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("stop the cluster: %w\n%s", err, out)
	}
	return nil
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
	WantCode(ts, args[0], code)
}

// WantCode fails the script unless an exit code is the one that a command's argument names.
func WantCode(ts *testscript.TestScript, want string, code int) {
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
