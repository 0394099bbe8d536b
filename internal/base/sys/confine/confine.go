// Package confine runs a program in a sandbox, which hides directories from it, and the memory, files and signals of other processes. It
// needs no privileges. Package worker starts executors in this way.
//
// Prepare makes a command start with a process that calls Enter, which sets up the sandbox and starts the program. There are two kinds of sandbox.
// With user namespaces, that process stays as their init process, and a Masker can hide more directories while the program runs. Landlock works where
// namespaces are forbidden, as in most containers, but hides less: SECURITY.md compares them. This package is not an API.
package confine

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
)

// Sandbox describes the files that a program can reach. All paths are absolute and without symbolic links.
type Sandbox struct {
	Hide []string `json:"hide"`           // directories and files that disappear; those that don't exist are ignored
	Keep []string `json:"keep,omitempty"` // directories below them that stay
	Read []string `json:"read,omitempty"` // the same, but the program can't change them
	// Landlock confines the program with Landlock instead of namespaces. Hidden files then keep their names, but can't be opened.
	Landlock bool `json:"landlock,omitempty"`

	Masker *Masker `json:"-"` // hides more directories later; may be nil, and must be with Landlock
	// Env are more variables for the program, as NAME=value. They are not on a command line, which all users can read. The process that calls Enter has them
	// under other names, so that they can't change what it does before the sandbox is complete.
	Env []string `json:"-"`
}

// MaxProcesses is how many processes and threads a confined program may have, with all that it starts.
const MaxProcesses = 900

// LandlockSignals is the first version of Landlock that keeps a program from sending signals to other processes (Linux 6.12).
const LandlockSignals = 6

// notice is the name of a file in hidden directories. Explain looks for it.
const notice = "hidden-from-jobs"

// forProgram is the prefix of the variables in Sandbox.Env until the program starts.
const forProgram = "confined:"

// spec is the argument of Enter, which Prepare passes as JSON.
type spec struct {
	Sandbox
	Program string   `json:"program,omitempty"` // empty: only check whether this machine can do it
	Args    []string `json:"args,omitempty"`
	Files   int      `json:"files,omitempty"` // how many descriptors it inherits
	Later   bool     `json:"later,omitempty"` // the next descriptor is that of a Masker
}

// Command is the command of fletch that calls Enter.
var Command = []string{"/proc/self/exe", "executor", "confine"}

// Prepare changes a command so that it starts in a sandbox. self is the command line that calls Enter, and gets its argument appended.
func Prepare(cmd *exec.Cmd, r Sandbox, self ...string) error {
	text, err := json.Marshal(spec{r, cmd.Path, cmd.Args, 3 + len(cmd.ExtraFiles), r.Masker != nil})
	if err != nil {
		return err
	}
	if r.Masker != nil {
		cmd.ExtraFiles = append(slices.Clone(cmd.ExtraFiles), r.Masker.theirs)
	}
	for _, variable := range r.Env {
		cmd.Env = append(cmd.Environ(), forProgram+variable)
	}
	cmd.Path, cmd.Args = self[0], append(slices.Clone(self), string(text))
	if r.Landlock {
		return nil
	}
	return unshare(cmd)
}

// Possible returns why programs can't be confined to such a sandbox here, or nil. It starts a process, with the same self as Prepare.
func Possible(r Sandbox, self ...string) error {
	cmd := exec.Command("") //nolint:noctx // it does nothing that waits
	cmd.Dir = "/"           // this process may be in a directory that is hidden
	if err := Prepare(cmd, r, self...); err != nil {
		return err
	}
	output, err := cmd.CombinedOutput()
	if text := strings.TrimSpace(string(output)); err != nil && text != "" {
		return fmt.Errorf("%w: %s", err, text)
	}
	return err
}

// Enter sets up the sandbox, runs the program, and exits with the program's status. It returns only on failure, or with nil if there is no program.
func Enter(text string) error {
	runtime.LockOSThread() // capabilities and Landlock's rules belong to a thread
	var o spec
	if err := json.Unmarshal([]byte(text), &o); err != nil {
		return fmt.Errorf("confine a program: %w", err)
	}
	run := o.runInNamespaces
	if o.Landlock {
		run = o.runWithLandlock
	}
	if err := run(); err != nil {
		return fmt.Errorf("confine %s: %w", cmp.Or(o.Program, "a program"), err)
	}
	return nil
}

// programEnvironment returns the variables of the program: those of this process, those of Sandbox.Env, and more.
func programEnvironment(more ...string) []string {
	var program exec.Cmd
	for _, variable := range os.Environ() {
		program.Env = append(program.Env, strings.TrimPrefix(variable, forProgram))
	}
	program.Env = append(program.Env, more...)
	return program.Environ() // the last value of each name
}

func within(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }
