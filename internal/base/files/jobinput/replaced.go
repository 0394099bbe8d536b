package jobinput

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

// checkReplaced returns an error if a job reads files from a directory that it replaces. If the job were repeated, its input would be
// gone, unless the job writes a copy of it.
func checkReplaced(g *plan.Graph, splits map[int][]plan.Split) error {
	replaced := map[string]*plan.Node{} // by real path, with a slash
	for _, n := range g.Sinks() {
		replaces := n.Sink.Mode == plan.Replace || n.Sink.ReplacesPartitions
		if !replaces || n.WritesStdout() || strings.HasPrefix(n.Sink.Path, pathname.MemScheme) {
			continue
		}
		copied, dir, err := realDirectories(n.Sink)
		if err != nil {
			return fmt.Errorf("%v: %w", n, err)
		}
		if dir != "" && dir != copied {
			replaced[dir] = n
		}
	}
	if len(replaced) == 0 {
		return nil
	}
	targets := map[string]string{} // the real path of each directory
	for _, all := range splits {
		for _, s := range all {
			for _, f := range s.Files {
				target, err := realFile(f.Path, targets)
				if err != nil {
					return fmt.Errorf("input %s: %w", f.Path, err)
				}
				for dir, n := range replaced {
					if strings.HasPrefix(target, dir) {
						return replacesInput(n, f.Path)
					}
				}
			}
		}
	}
	return nil
}

func replacesInput(n *plan.Node, input string) error {
	if n.ReplacesPartitions() {
		return fault.Stopf("%v: the job may not replace partitions of %s, because it reads %s there: write the result "+
			"to another directory, and let a second job copy it back", n, n.Sink.Path, input)
	}
	return fault.Stopf("%v: the job may not replace %s, because it reads %s there: "+
		"choose another output, or add sink.CopyOf to compact it", n, n.Sink.Path, input)
}

// realFile returns the real path of a file. It remembers those of directories.
func realFile(name string, targets map[string]string) (string, error) {
	if scheme := provider.SchemeOf(name); scheme != "" && scheme != "file" || name == provider.StdinName {
		return name, nil
	}
	path, err := localfs.Path(name)
	if err != nil {
		return "", err
	}
	if info, err := vfs.Lstat(path); err != nil {
		return "", err
	} else if info.Mode()&os.ModeSymlink != 0 {
		return localfs.RealPath(path)
	}
	dir, base := filepath.Split(path)
	target, known := targets[dir]
	if !known {
		if target, err = localfs.RealPath(filepath.Clean(dir)); err != nil {
			return "", err
		}
		targets[dir] = target
	}
	return filepath.Join(target, base), nil
}
