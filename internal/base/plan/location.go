package plan

import (
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// TableSuffix is the Location.Suffix of a table. No file can have it.
const TableSuffix = "/table"

// Location is where a sink publishes its parts.
type Location struct {
	Path   string `json:"path"`   // the directory that appears when the job commits
	Suffix string `json:"suffix"` // of the part files, with the dot
	Mode   Mode   `json:"mode,omitempty"`
	// ReplacesPartitions makes an Append remove the earlier files from each directory of By that it writes.
	ReplacesPartitions bool `json:"replaces_partitions,omitempty"`
	// Dialect describes what readers must know about the parts besides their suffix, such as the delimiter of CSV. It
	// is empty for a format's default. All parts of an output have the same one. Outputs store the text and errors show
	// it, so it must not change between releases.
	Dialect string `json:"dialect,omitempty"`
	// By lists the partition columns, whose values are stored in directory names instead of the files: country=DE/part-00000.csv.
	By []string `json:"by,omitempty"`
	// FileBytes is the size of each file, FileRows its number of rows, and Files the number of files. At most one is set. Without them, each run
	// writes one file, however large.
	FileBytes int64 `json:"file_bytes,omitempty"`
	FileRows  int64 `json:"file_rows,omitempty"`
	Files     int   `json:"files,omitempty"`
	// CopyOf is an output that the job reads completely, and whose position and names of runs this one takes over. It may be empty, or Path.
	CopyOf string `json:"copy_of,omitempty"`
	// ByManifest makes an output on a file system commit as one in a store does. It has no effect on other outputs.
	ByManifest bool `json:"by_manifest,omitempty"`
	// Members are the records' columns and nested fields, as PATH:KIND, if the manifest is to store them for appends.
	Members []string `json:"-"`
	// Table marks a connector that writes a table. Its path is made absolute like that of a directory, and its input
	// is an exchange with the preceding ID, whose tasks write files too. Only the table formats may set it.
	Table bool `json:"-"`

	// The other fields are set only in the location that the steps of a job pass to package publish.

	// Consumes is Found.Consumes.
	Consumes string `json:"-"`
	// Update is stored with the parts. It may be nil.
	Update *Update `json:"-"`
	// Inputs belongs to the Entry of Update, in the encoding of package ledger. All outputs of a job share it.
	Inputs string `json:"-"`
	// Lease is the term of the reservation, which the caller renews. If it is zero, the reservation does not expire.
	Lease time.Duration `json:"-"`
	// OtherOutputs are the paths of the job's other outputs on a file system. Quarantined records may belong in any of
	// them, so they are no more readable than these.
	OtherOutputs []string `json:"-"`
}

// Outputs returns the path of each sink. In a submitted job, it is absolute if the sink is on a file system.
func (g *Graph) Outputs() (paths []string) {
	for _, n := range g.Sinks() {
		paths = append(paths, strings.TrimPrefix(n.Sink.Path, "file://"))
	}
	return paths
}

// LocationOf returns the location of a sink, with its OtherOutputs.
func (g *Graph) LocationOf(sink *Node) Location {
	to := *sink.Sink
	own := strings.TrimPrefix(to.Path, "file://")
	isIrrelevant := func(path string) bool { return !filepath.IsAbs(path) || path == own }
	to.OtherOutputs = slices.DeleteFunc(g.Outputs(), isIrrelevant)
	return to
}

// Lists reports whether the attempts write lists of files in place of single files: see Part.
func (l *Location) Lists() bool {
	return len(l.By) > 0 || l.FileBytes > 0 || l.FileRows > 0 || l.Files > 0
}

// Quarantine returns the path of the output's file of quarantined records. For standard output it returns "standard error".
func (l *Location) Quarantine() string {
	if l.Path == Stdio {
		return "standard error"
	}
	directory, options := SplitOptions(l.Path)
	return strings.TrimSuffix(directory, "/") + "/_quarantine.jsonl" + options
}

// SplitOptions separates the options of a store, with their question mark, from the name of a directory.
func SplitOptions(name string) (directory, options string) {
	if i := strings.LastIndexByte(name, '?'); i >= 0 && strings.Contains(name, "://") {
		return name[:i], name[i:]
	}
	return name, ""
}

// Mode is what a sink does if its output directory already exists when the job begins.
type Mode uint8

// The modes of a sink.
const (
	Create  Mode = iota // the job fails
	Replace             // the output takes the directory's place
	Append              // the parts are added to those in the directory
)

// Copy returns the sink that has CopyOf, or nil.
func (g *Graph) Copy() *Node {
	for _, n := range g.Sinks() {
		if n.Sink.CopyOf != "" {
			return n
		}
	}
	return nil
}

// copies checks a job that copies an output.
func (p *problems) copies(g *Graph) {
	n := g.Copy()
	if n == nil {
		return
	}
	p.text(n.String(), "path of the original", n.Sink.CopyOf, maxPath)
	p.check(n.WritesFiles() && n.Lasts() && n.Sink.Mode != Append, "%s: sink.CopyOf makes or replaces a directory: name one, and leave out sink.Append", n)
	p.check(len(g.Sinks()) == 1 && !g.OnlyNew(), "%s: a job with sink.CopyOf has no other output, and does not read only what is new: do that in another job", n)
}

// ReplaceOutputs makes all sinks of files replace existing outputs, except sinks that append.
func (g *Graph) ReplaceOutputs() {
	for i := range g.Nodes {
		if sink := g.Nodes[i].Sink; g.Nodes[i].WritesFiles() && sink.Mode == Create {
			replacing := *sink // do not change the sink of the job that described itself
			replacing.Mode = Replace
			g.Nodes[i].Sink = &replacing
		}
	}
}

// Stdio is the name of standard input as a pattern of a source, and of standard output as the path of a sink. Only a job that runs in one
// process has them.
const Stdio = "-"

// ReadsStdin reports whether the node is a source that reads standard input.
func (n *Node) ReadsStdin() bool { return n.Source != nil && slices.Contains(n.Source.Patterns, Stdio) }

// WritesStdout reports whether the node is a sink that writes to standard output.
func (n *Node) WritesStdout() bool { return n.WritesFiles() && n.Sink.Path == Stdio }
