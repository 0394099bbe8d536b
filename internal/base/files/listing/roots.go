package listing

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// Roots returns the directories in which the job's sources of new files begin.
func Roots(g *plan.Graph) (roots []plan.Root, _ error) {
	for _, n := range g.Nodes {
		if n.Source == nil || !n.Source.OnlyNew || n.HasPosition() {
			continue
		}
		for _, pattern := range n.Source.Patterns {
			dir, err := rootOf(pattern)
			if err != nil {
				return nil, ListError(err)
			}
			if root := (plan.Root{Job: g.Job, Path: dir}); dir != "" && !slices.Contains(roots, root) {
				roots = append(roots, root)
			}
		}
	}
	return roots, nil
}

// rootOf returns the directory in which a pattern begins, as the names of consumed files have it. It is empty if that
// does not exist. In a store, a pattern that names one file counts as a directory: see WithFileRoots.
func rootOf(pattern string) (string, error) {
	if scheme := provider.SchemeOf(pattern); scheme != "" && scheme != "file" {
		root, _, _ := strings.Cut(pattern, "?") // options, which the masters don't see in names either, or a wildcard
		if i := strings.IndexAny(root, "*[{"); i >= 0 {
			root = root[:strings.LastIndexByte(root[:i], '/')]
		}
		return strings.TrimRight(root, "/") + "/", nil
	}
	path, err := localfs.Path(pattern)
	if err != nil {
		return "", err
	}
	switch info, err := localfs.StatCurrent(path); {
	case localfs.IsMissing(err):
		path, _ = doublestar.SplitPattern(path)
	case err != nil:
		return "", err
	case !info.IsDir():
		path = filepath.Dir(path)
	}
	if path, err = localfs.RealPath(path); localfs.IsMissing(err) {
		return "", nil
	}
	return strings.TrimRight(path, "/") + "/", err
}

// WithFileRoots returns the directories of some roots, now that a listing has shown which of them are files.
func WithFileRoots(roots []plan.Root, files []*File) (dirs []string) {
	isFile := map[string]bool{}
	for _, f := range files {
		if f.target == "" {
			isFile[f.Name] = true
		}
	}
	for _, root := range roots {
		if name := strings.TrimSuffix(root.Path, "/"); isFile[name] {
			root.Path = name[:strings.LastIndexByte(name, '/')+1]
		}
		if !slices.Contains(dirs, root.Path) {
			dirs = append(dirs, root.Path)
		}
	}
	return dirs
}
