// Package pathname checks the names that users give for inputs and outputs, and makes them independent of the working
// directory.
package pathname

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/glob"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

// Absolute makes a name independent of the working directory. It returns URLs and the name of standard input unchanged.
func Absolute(name string) (string, error) {
	if isAbsolute(name) || provider.StdinOf(name) != nil {
		return name, nil
	}
	return filepath.Abs(name)
}

// checkedAbsolute is Absolute for a name that Check accepts.
func checkedAbsolute(what, name string) (string, error) {
	if err := Check(what, name); err != nil {
		return "", err
	}
	path, err := Absolute(name)
	if err != nil {
		return "", fmt.Errorf("%s %s: %w", what, name, err)
	}
	return path, nil
}

// AbsoluteOutputs makes the paths of a graph's sinks and saved results independent of the working directory. It does not change URLs or -.
func AbsoluteOutputs(g *plan.Graph) error {
	var err error
	for i := range g.Nodes {
		n := &g.Nodes[i]
		if n.Calls != nil {
			n.Calls = new(*n.Calls) // the original belongs to the job
			if n.Calls.Saved, err = checkedAbsolute("saved", n.Calls.Saved); err != nil {
				return err
			}
		}
		if !n.WritesFiles() && !n.WritesTable() || n.Sink.Path == plan.Stdio || strings.HasPrefix(n.Sink.Path, MemScheme) {
			continue
		}
		n.Sink = new(*n.Sink) // likewise
		for _, path := range []*string{&n.Sink.Path, &n.Sink.CopyOf} {
			if *path, err = checkedAbsolute("output", *path); err != nil {
				return err
			}
		}
	}
	return nil
}

// AbsoluteInputs makes the patterns of a graph's sources independent of the working directory. The new patterns match
// the same files from any directory. URLs and - are not changed.
func AbsoluteInputs(g *plan.Graph) error {
	for i := range g.Nodes {
		source := g.Nodes[i].Source
		if source == nil {
			continue
		}
		moved := *source
		moved.Patterns = slices.Clone(source.Patterns)
		for k, pattern := range moved.Patterns {
			if err := Check("input", pattern); err != nil {
				return err
			}
			if pattern == plan.Stdio || isAbsolute(pattern) {
				continue
			}
			dir, err := os.Getwd()
			if err != nil {
				return fmt.Errorf("input %s: %w", pattern, err)
			}
			moved.Patterns[k] = below(dir, pattern)
		}
		g.Nodes[i].Source = &moved
	}
	return nil
}

// Check rejects names that are certainly mistakes, or that must not be stored with a job.
func Check(what, name string) error {
	if what == "output" && name == "/dev/stdout" {
		return fault.Permanentf("output %s: an output is a directory; for standard output, write -", name)
	}
	if err := checkHome(what, name); err != nil {
		return err
	}
	if err := checkJoined(what, name); err != nil {
		return err
	}
	return checkSecrets(what, name)
}

// checkJoined refuses a URL that has lost a slash, as filepath.Join does to it. An output would go to a directory named s3: on the disk.
func checkJoined(what, name string) error {
	scheme, rest, ok := strings.Cut(name, ":/")
	if !ok || provider.Packages[scheme] == "" || strings.HasPrefix(rest, "/") {
		return nil
	}
	return fault.Permanentf("%[1]s %[2]s:/...: the name needs two slashes, %[2]s://. If the job makes it with filepath.Join or path.Join, which remove one, "+
		`write dir + "/name" instead (if a directory is named %[2]s:, write ./%[2]s:)`, what, scheme)
}

// checkHome refuses a name that begins with ~/. Shells replace ~ with the home directory at the beginning of a word,
// but not in --output=~/out, which would make a directory named ~.
func checkHome(what, name string) error {
	rest, ok := strings.CutPrefix(name, "~/")
	if !ok {
		return nil
	}
	return fault.Permanentf("%[1]s %[2]s: the shell has not replaced ~ with your home directory: write --%[1]s %[2]s, without = and without quotes, "+
		"or --%[1]s=$HOME/%[3]s (if a directory is named ~, write ./~)", what, name, rest)
}

// isAbsolute reports whether a name has the same meaning in every working directory. An empty name has none.
func isAbsolute(name string) bool {
	return name == "" || filepath.IsAbs(name) || provider.SchemeOf(name) != ""
}

// below returns a relative pattern as one below a directory. If the pattern is a glob, special characters in the
// directory's name are escaped.
func below(dir, pattern string) string {
	path := filepath.Join(dir, pattern)
	if _, err := vfs.Lstat(path); err == nil || !glob.Is(pattern) {
		return path
	}
	slash := pattern[len(strings.TrimRight(pattern, "/")):] // it makes the glob match only directories
	// Resolve ../ here, because afterwards it is no longer clear which part of the path is the directory's.
	for pattern = filepath.Clean(pattern); strings.HasPrefix(pattern, "../"); pattern = pattern[len("../"):] {
		dir = filepath.Dir(dir)
	}
	return filepath.Join(glob.Escape(dir), pattern) + slash
}

// AbsoluteDirectory checks the name of a checkpoint directory, and makes it independent of the working directory.
func AbsoluteDirectory(path string) (string, error) { return checkedAbsolute("checkpoints", path) }

// MemScheme is the beginning of the path of an output in memory.
const MemScheme = "mem:"
