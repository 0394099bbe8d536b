package storage

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"fletch/internal/plan"
	"fletch/storage/internal/consumed"
	"fletch/storage/internal/glob"
)

// A list identifies files by their absolute names, so all files of an input that has moved would count as new. Outputs therefore record the
// roots of a job's inputs. Below a new root, a file is refused if its name was consumed below an earlier one.

// move is a root that may have been at another place before.
type move struct {
	from, to string // each ends in a slash
	output   *History
}

// noteRoots records the roots of a source, and returns their possible moves. known says that some of its files are consumed under their present names.
func (n *newFiles) noteRoots(in *plan.Input, files []file, known bool) (moves []move) {
	var roots []plan.Root
	for _, pattern := range in.Patterns {
		if root := (plan.Root{Job: n.job, Path: rootOf(pattern, files)}); root.Path != "" && !slices.Contains(roots, root) {
			roots = append(roots, root)
		}
	}
	for _, root := range roots {
		if !slices.Contains(n.Roots, root) {
			n.Roots = append(n.Roots, root)
		}
		for _, h := range n.Outputs {
			if h.list == nil || slices.Contains(h.Roots, root) || known && len(roots) == 1 {
				continue
			}
			for _, was := range h.Roots {
				if was.Job == n.job && !slices.Contains(roots, was) {
					moves = append(moves, move{was.Path, root.Path, h})
				}
			}
		}
	}
	return moves
}

// rootOf returns the directory in which a pattern begins, as the names of consumed files have it. It is empty if that is unknown. files are
// in the order of their names.
func rootOf(pattern string, files []file) string {
	if scheme := schemeOf(pattern); scheme != "" && scheme != "file" {
		root, _, _ := strings.Cut(pattern, "?") // options, which the masters don't see in names either, or a wildcard
		_, isFile := slices.BinarySearchFunc(files, root, func(f file, name string) int { return cmp.Compare(f.Name, name) })
		if i := strings.IndexAny(root, "*[{"); i >= 0 {
			root, isFile = root[:i], true
		}
		if isFile {
			root = root[:strings.LastIndexByte(root, '/')]
		}
		return strings.TrimRight(root, "/") + "/"
	}
	path, err := localPath(pattern)
	if err != nil {
		return ""
	}
	if info, err := os.Stat(path); err != nil {
		path, _ = glob.Split(path)
	} else if !info.IsDir() {
		path = filepath.Dir(path)
	}
	if path, err = realPath(path); err != nil {
		return ""
	}
	return strings.TrimRight(path, "/") + "/"
}

// whyMoved returns nil unless a file's name was consumed below an earlier root. Its version proves nothing, because a copy has another one.
func whyMoved(f *file, moves []move) (*refusal, error) {
	for _, m := range moves {
		rest, below := strings.CutPrefix(cmp.Or(f.target, f.Name), m.to)
		if !below {
			continue
		}
		position, _, err := m.output.list.Find(consumed.EntryOf(m.from+rest, 0, nil))
		if err != nil {
			return nil, err
		}
		if position >= 0 {
			return &refusal{f.Name, "has the name of a file that " + m.output.name + " has consumed when the input was " + m.from, "if the input has moved to " + m.to +
				", run the job once with --adopt, which records such files as consumed and reads the others; if these are other files, " +
				"name a directory above both as the input"}, nil
		}
	}
	return nil, nil
}
