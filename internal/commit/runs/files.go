package runs

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"

	"fletch/internal/plan"
	"fletch/storage"
)

// Files is what the first try of a run has listed, by source. A source whose patterns or conditions have changed with the code has no entry.
type Files map[string]listed

// listed is what one source reads.
type listed struct {
	Names    []byte `json:"names,omitempty"`    // the hashes of the files' names, in ascending order
	Versions string `json:"versions,omitempty"` // a hash of their names, sizes and versions
	From     string `json:"from,omitempty"`     // as in plan.Found
	To       string `json:"to,omitempty"`
}

// nameBytes is the length of the hash of a name. If a file that arrives later has the hash of an original one, it is only read sooner.
const nameBytes = 8

// absolute spells a name or a pattern as a cluster's job has it, because tries of one run may be both there and in one process.
func absolute(name string) string {
	if abs, err := storage.Absolute(name); err == nil {
		return abs
	}
	return name
}

func nameHash(name string) string {
	sum := sha256.Sum256([]byte(absolute(name)))
	return string(sum[:nameBytes])
}

func sourceKey(n *plan.Node) string {
	if n.Connector != nil {
		return hash(n.Connector.Name)
	}
	text := append(fmt.Append(nil, n.Source.OnlyNew), n.Source.Table...)
	for _, pattern := range n.Source.Patterns {
		text = fmt.Appendf(text, " %q", absolute(pattern))
	}
	for _, c := range n.Source.Where {
		text = fmt.Appendf(text, " %x", c.Encode())
	}
	return hash(string(text))
}

// FilesOf returns what the sources of a listed graph read.
func FilesOf(g *plan.Graph, splits map[int][]plan.Split) Files {
	files := Files{}
	for i := range g.Nodes {
		n := &g.Nodes[i]
		if n.Source == nil || n.Source.Found == nil || n.ReadsStdin() {
			continue
		}
		if found := n.Source.Found; n.ReadsTable() { // the snapshot stands for its files
			files[sourceKey(n)] = listed{Versions: hash(found.To), From: found.From, To: found.To}
			continue
		}
		var names []string
		versions := sha256.New()
		for _, split := range splits[i] {
			for _, f := range split.Files {
				if f.Offset == 0 {
					name := nameHash(f.Path)
					names = append(names, name)
					fmt.Fprintf(versions, "%q %d %q\n", name, f.Size, storage.Version(f))
				}
			}
		}
		slices.Sort(names)
		files[sourceKey(n)] = listed{[]byte(strings.Join(names, "")), fmt.Sprintf("%.12x", versions.Sum(nil)), n.Source.Found.From, n.Source.Found.To}
	}
	return files
}

// Keep returns a function for storage.Scope that leaves out the files that have arrived since, or nil if f is. partial is that of Choice.
func (f Files) Keep(g *plan.Graph, partial bool) func(source *plan.Node, name string) bool {
	if f == nil {
		return nil
	}
	bySource := map[int][]listed{}
	for i := range g.Nodes {
		if n := &g.Nodes[i]; n.Source != nil {
			if l, ok := f[sourceKey(n)]; ok {
				bySource[i] = []listed{l}
			} else if partial && n.Source.OnlyNew { // the remaining outputs must not consume more than the published ones
				bySource[i] = slices.Collect(maps.Values(f))
			}
		}
	}
	return func(source *plan.Node, name string) bool {
		lists, known := bySource[source.ID]
		return !known || slices.ContainsFunc(lists, func(l listed) bool { return l.has(name) })
	}
}

func (l listed) has(name string) bool {
	wanted := nameHash(name)
	_, found := sort.Find(len(l.Names)/nameBytes, func(i int) int { return strings.Compare(wanted, string(l.Names[i*nameBytes:][:nameBytes])) })
	return found
}

// Range returns the position up to which a connector's source or a table is read again, if the outputs are at from. If another run has moved them,
// nothing is left for this one.
func (f Files) Range(source *plan.Node, from string) (to string, known bool) {
	l, known := f[sourceKey(source)]
	if l.From != from {
		return from, known
	}
	return l.To, known
}

// Forget removes the entry of a source.
func (f Files) Forget(source *plan.Node) { delete(f, sourceKey(source)) }

// Unknown returns the sources of files in a listed graph that have no entry.
func (f Files) Unknown(g *plan.Graph) (sources []*plan.Node) {
	for i := range g.Nodes {
		if n := &g.Nodes[i]; f != nil && n.Source != nil && n.Source.Found != nil && !n.ReadsStdin() {
			if _, known := f[sourceKey(n)]; !known {
				sources = append(sources, n)
			}
		}
	}
	return sources
}

// Changed returns a source of a graph that reads something else now, or nil.
func (f Files) Changed(g *plan.Graph, now Files) *plan.Node {
	for i := range g.Nodes {
		if n := &g.Nodes[i]; n.Source != nil {
			was, known := f[sourceKey(n)]
			is, found := now[sourceKey(n)]
			same := func(l listed) bool { return l.Versions == is.Versions && l.From == is.From }
			// With another pattern or other conditions, a source may still read the same files.
			if found && (known && !same(was) || !known && f != nil && !slices.ContainsFunc(slices.Collect(maps.Values(f)), same)) {
				return n
			}
		}
	}
	return nil
}

// ForgetIncomplete removes the entries of the sources that lack files now, and reports whether there were any. Other files may have their records, as
// after a compaction, so the rest would be a wrong input. That does not apply to new files, which a later run finds.
func (f Files) ForgetIncomplete(g *plan.Graph, now Files) bool {
	entries := len(f)
	for i := range g.Nodes {
		if n := &g.Nodes[i]; n.Source != nil && !n.Source.OnlyNew {
			if is, listed := now[sourceKey(n)]; listed && len(is.Names) < len(f[sourceKey(n)].Names) {
				delete(f, sourceKey(n))
			}
		}
	}
	return len(f) < entries
}
