package runs

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// Files is what the first try of a run has listed, by source. A source whose patterns or conditions have changed with
// the code has no entry.
type Files map[string]listed

// listed is what one source reads.
type listed struct {
	Names    []byte `json:"names,omitempty"`    // the hashes of the files' names, in ascending order
	Versions string `json:"versions,omitempty"` // a hash of their names, sizes and versions
	From     string `json:"from,omitempty"`     // as in plan.Found
	To       string `json:"to,omitempty"`
	// Base identifies the positions against which new files were listed.
	Base   string `json:"base,omitempty"`
	Inputs []byte `json:"inputs,omitempty"` // only under inputsKey
}

// inputsKey has the inputs for the ledger among the files. Masters store the encoded form, so it must not change.
const inputsKey = "inputs"

// Encode returns plan.Progress.Files. inputs is plan.Location.Inputs.
func (f Files) Encode(inputs []byte) (string, error) {
	all := Files{inputsKey: {Inputs: inputs}}
	maps.Copy(all, f)
	text, err := json.Marshal(all)
	return string(text), err
}

// DecodeFiles is the opposite of Encode. The text may be empty.
func DecodeFiles(text string) (f Files, inputs []byte, _ error) {
	if err := json.Unmarshal([]byte(cmp.Or(text, "null")), &f); err != nil {
		return nil, nil, fault.Permanentf("the list of the run's files can't be read: %w", err)
	}
	inputs = f[inputsKey].Inputs
	delete(f, inputsKey)
	return f, inputs, nil
}

// nameBytes is the length of the hash of a name. If a file that arrives later has the hash of an original one, it is
// only read sooner.
const nameBytes = 8

// absolute spells a name or a pattern as a cluster's job has it, because tries of one run may be both there and in one
// process.
func absolute(name string) string {
	if abs, err := pathname.Absolute(name); err == nil {
		return abs
	}
	return name
}

func nameHash(name string) string {
	sum := sha256.Sum256([]byte(absolute(name)))
	return string(sum[:nameBytes])
}

// sourceKey is stored, so it keeps the spelling of absolute patterns.
func sourceKey(n *plan.Node) string { return spelledKey(n, absolute) }

func spelledKey(n *plan.Node, spell func(pattern string) string) string {
	if n.Connector != nil {
		return hash(n.Connector.Name)
	}
	text := append(fmt.Append(nil, n.Source.OnlyNew), n.Source.Table...)
	for _, pattern := range n.Source.Patterns {
		text = fmt.Appendf(text, " %q", spell(pattern))
	}
	for _, c := range n.Source.Where {
		text = fmt.Appendf(text, " %x", c.Encode())
	}
	return hash(string(text))
}

// SourceKeys identifies what the sources of a graph are asked to read. clean is the same for all spellings.
func SourceKeys(g *plan.Graph) (keys, clean []string) {
	for i := range g.Nodes {
		if n := &g.Nodes[i]; n.Listed() {
			keys = append(keys, sourceKey(n))
			clean = append(clean, spelledKey(n, func(pattern string) string { return cleaned(absolute(pattern)) }))
		}
	}
	slices.Sort(keys)
	slices.Sort(clean)
	return slices.Compact(keys), slices.Compact(clean)
}

// FilesOf returns what the sources of a listed graph read. positions are the job's in its outputs.
func FilesOf(g *plan.Graph, splits map[int][]plan.Split, positions []*ledger.Position) Files {
	files, bases := Files{}, ""
	for _, p := range positions {
		bases += string(p.Change().Head())
	}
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
					fmt.Fprintf(versions, "%q %d %q\n", name, f.Size, provider.Version(f))
				}
			}
		}
		slices.Sort(names)
		files[sourceKey(n)] = listed{
			Names:    []byte(strings.Join(names, "")),
			Versions: fmt.Sprintf("%.12x", versions.Sum(nil)),
			From:     n.Source.Found.From,
			To:       n.Source.Found.To,
			Base:     hash(bases),
		}
	}
	return files
}

// IsOriginal returns the function for jobinput.Scope, or nil if f is. partial says that the run has committed some
// outputs.
func (f Files) IsOriginal(g *plan.Graph, partial bool) func(source *plan.Node, name string) bool {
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
	_, found := sort.Find(len(l.Names)/nameBytes, func(i int) int {
		return strings.Compare(wanted, string(l.Names[i*nameBytes:][:nameBytes]))
	})
	return found
}

// Range returns the positions between which a connector's source or a table was to be read.
func (f Files) Range(source *plan.Node) (from, to string, known bool) {
	l, known := f[sourceKey(source)]
	return l.From, l.To, known
}

// Count returns the number of a source's files.
func (f Files) Count(source *plan.Node) int { return len(f[sourceKey(source)].Names) / nameBytes }

// Changed reports whether a source reads something else now. With another pattern, it may still read the same files.
func (f Files) Changed(source *plan.Node, now Files) bool {
	is, found := now[sourceKey(source)]
	same := func(was listed) bool { return was.Versions == is.Versions && was.To == is.To }
	if was, known := f[sourceKey(source)]; known {
		return found && !same(was)
	}
	return found && !slices.ContainsFunc(slices.Collect(maps.Values(f)), same)
}

// Rebased reports whether the positions have changed against which a source has listed its new files.
func (f Files) Rebased(source *plan.Node, now Files) bool {
	was := f[sourceKey(source)].Base
	return source.Source.OnlyNew && was != "" && was != now[sourceKey(source)].Base
}
