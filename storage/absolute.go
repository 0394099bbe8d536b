package storage

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"fletch/engine/plan"
	"fletch/internal/sys/vfs"
	"fletch/storage/internal/glob"
)

// Absolute makes a name independent of the working directory. It returns URLs and the name of standard input unchanged.
func Absolute(name string) (string, error) {
	if isAbsolute(name) || stdinOf(name) != nil {
		return name, nil
	}
	return filepath.Abs(name)
}

// AbsoluteOutputs makes the paths of a graph's sinks and saved results independent of the working directory. It does not change URLs or -.
func AbsoluteOutputs(g *plan.Graph) error {
	for i := range g.Nodes {
		if err := absoluteSaved(&g.Nodes[i]); err != nil {
			return err
		}
		sink := g.Nodes[i].Sink
		if !g.Nodes[i].WritesFiles() && !g.Nodes[i].WritesTable() || sink.Path == plan.Stdio || strings.HasPrefix(sink.Path, memScheme) {
			continue
		}
		if err := checkName("output", sink.Path); err != nil {
			return err
		}
		path, err := Absolute(sink.Path)
		if err != nil {
			return fmt.Errorf("output %s: %w", sink.Path, err)
		}
		moved := *sink // the original belongs to the job
		moved.Path = path
		if sink.CopyOf != "" {
			if err := checkName("output", sink.CopyOf); err != nil {
				return err
			}
			if moved.CopyOf, err = Absolute(sink.CopyOf); err != nil {
				return fmt.Errorf("output %s: %w", sink.CopyOf, err)
			}
		}
		g.Nodes[i].Sink = &moved
	}
	return nil
}

func absoluteSaved(n *plan.Node) (err error) {
	if n.Calls == nil || n.Calls.Saved == "" {
		return nil
	}
	if err := checkName("saved", n.Calls.Saved); err != nil {
		return err
	}
	moved := *n.Calls // the original belongs to the job
	if moved.Saved, err = Absolute(moved.Saved); err != nil {
		return fmt.Errorf("saved results %s: %w", n.Calls.Saved, err)
	}
	n.Calls = &moved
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
		for _, pattern := range source.Patterns {
			if err := checkName("input", pattern); err != nil {
				return err
			}
		}
		if !slices.ContainsFunc(source.Patterns, isRelative) {
			continue
		}
		moved := *source
		moved.Patterns = slices.Clone(source.Patterns)
		for k, pattern := range moved.Patterns {
			if !isRelative(pattern) {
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

// checkName rejects names that are certainly mistakes, or that must not be stored with a job.
func checkName(what, name string) error {
	if what == "output" && name == "/dev/stdout" {
		return permanentf("output %s: an output is a directory; for standard output, write -", name)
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
	if !ok || packages[scheme] == "" || strings.HasPrefix(rest, "/") {
		return nil
	}
	return permanentf("%[1]s %[2]s:/...: the name needs two slashes, %[2]s://. If the job makes it with filepath.Join or path.Join, which remove one, "+
		`write dir + "/name" instead (if a directory is named %[2]s:, write ./%[2]s:)`, what, scheme)
}

// checkHome refuses a name that begins with ~/. Shells replace ~ with the home directory at the beginning of a word,
// but not in --output=~/out, which would make a directory named ~.
func checkHome(what, name string) error {
	rest, ok := strings.CutPrefix(name, "~/")
	if !ok {
		return nil
	}
	return permanentf("%[1]s %[2]s: the shell has not replaced ~ with your home directory: write --%[1]s %[2]s, without = and without quotes, "+
		"or --%[1]s=$HOME/%[3]s (if a directory is named ~, write ./~)", what, name, rest)
}

func isRelative(name string) bool { return name != plan.Stdio && !isAbsolute(name) }

// isAbsolute reports whether a name has the same meaning in every working directory. An empty name has none.
func isAbsolute(name string) bool {
	return name == "" || filepath.IsAbs(name) || schemeOf(name) != ""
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
