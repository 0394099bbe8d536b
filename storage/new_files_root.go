package storage

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"fletch/internal/commit/consumed"
	"fletch/internal/plan"
	"fletch/internal/vfs"
	"fletch/storage/internal/glob"
)

// A list identifies files by their absolute names, so all files of an input that has moved would count as new. Outputs therefore record the
// roots of a job's inputs. A new file is refused if its name was consumed below a root that the job no longer reads. Names can't reveal every
// move, so a root that is unrelated to all earlier ones is refused too.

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
			if h.list == nil || was.Job != n.graph.Job || strings.HasPrefix(was.Path, plan.ConnectorRoot) || slices.Contains(n.Roots, was) || ReadsRoot(n.graph, was.Path) {
				continue
			}
			for _, root := range roots {
				moves = append(moves, move{was.Path, root.Path, h})
			}
		}
	}
	return moves
}

// ReadsRoot reports whether any source of new files has a root.
//
// ReadsRoot is not an API: it is exported for Fletch's own packages.
func ReadsRoot(g *plan.Graph, root string) bool {
	return slices.ContainsFunc(g.Nodes, func(node plan.Node) bool {
		return node.Source != nil && node.Source.OnlyNew && !node.ReadsTable() &&
			slices.ContainsFunc(node.Source.Patterns, func(pattern string) bool { return rootOf(pattern, nil) == root })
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
	if info, err := vfs.Stat(path); err != nil {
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
		from, to := m.mountPoints()
		rest, below := strings.CutPrefix(cmp.Or(f.target, f.Name), to)
		if !below {
			continue
		}
		position, _, err := m.output.list.Find(consumed.EntryOf(from+rest, 0, nil))
		if err != nil {
			return nil, err
		}
		if position >= 0 {
			return &refusal{
				file: f.Name, what: "has the name of a file that " + m.output.name + " has consumed when the input was " + m.from,
				advice: "if these are different files, name a directory above both as the input, or give the job another name; " +
					"if the input has moved to " + m.to + ", run the job once with --adopt, which records such files as consumed and reads the others",
			}, nil
		}
	}
	return nil, nil
}

// mountPoints returns the two roots without the directories in which both end. A link may lead out of a root, to a file that has moved with it.
func (m move) mountPoints() (from, to string) {
	from, to = m.from, m.to
	for parentOf(from) != "" && parentOf(to) != "" && from[len(parentOf(from)):] == to[len(parentOf(to)):] {
		from, to = parentOf(from), parentOf(to)
	}
	return from, to
}

// parentOf returns the directory above a root, or nothing.
func parentOf(root string) string {
	return root[:strings.LastIndexByte(strings.TrimSuffix(root, "/"), '/')+1]
}

// checkRoots returns an error if a root has taken the place of another one, and is unrelated to all that the job has read.
func checkRoots(job string, moves []move) error {
	for _, m := range slices.Backward(moves) { // the latest of the earlier roots says most
		if !slices.ContainsFunc(m.output.Roots, func(was plan.Root) bool { return was.Job == job && areRelated(was.Path, m.to) }) {
			return permanentf("the input is in %s, but %s has consumed its files when it was in %s, and none of them is recognised: if these are the same files, "+
				"read them under the old path, or name the directory that corresponds to it; if they are new, run the job once with --adopt, which reads them",
				m.to, m.output.name, m.from)
		}
	}
	return nil
}

// areRelated reports whether two roots are nested, have the same parent, or differ only in digits. Jobs that get a directory for each day or
// batch go from one such root to the next.
func areRelated(a, b string) bool {
	return strings.HasPrefix(a, b) || strings.HasPrefix(b, a) || parentOf(a) == parentOf(b) ||
		slices.Equal(strings.FieldsFunc(a, unicode.IsDigit), strings.FieldsFunc(b, unicode.IsDigit))
}
