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
// roots of a job's inputs. A new file is refused if its name was consumed below a root that the job no longer reads.

// move is a root that may have been at another place before.
type move struct {
	from, to string // each ends in a slash
	output   *History
}

// noteRoots records the roots of a source, and returns their possible moves.
func (n *newFiles) noteRoots(in *plan.Input, files []file) (moves []move) {
	var roots []plan.Root
	for _, pattern := range in.Patterns {
		if root := (plan.Root{Job: n.graph.Job, Path: rootOf(pattern, files)}); root.Path != "" && !slices.Contains(roots, root) {
			roots = append(roots, root)
		}
	}
	for _, root := range roots {
		if !slices.Contains(n.Roots, root) {
			n.Roots = append(n.Roots, root)
		}
	}
	for _, h := range n.Outputs {
		for _, was := range h.Roots {
			if h.list == nil || was.Job != n.graph.Job || slices.Contains(n.Roots, was) || n.reads(was.Path) {
				continue
			}
			for _, root := range roots {
				moves = append(moves, move{was.Path, root.Path, h})
			}
		}
	}
	return moves
}

// reads reports whether any source of new files has a root.
func (n *newFiles) reads(root string) bool {
	return slices.ContainsFunc(n.graph.Nodes, func(node plan.Node) bool {
		return node.Source != nil && node.Source.OnlyNew && slices.ContainsFunc(node.Source.Patterns, func(pattern string) bool { return rootOf(pattern, nil) == root })
	})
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
				"name a directory above both as the input, or give the job another name"}, nil
		}
	}
	return nil, nil
}
