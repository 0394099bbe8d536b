package plan

// Location is where a sink publishes its parts.
type Location struct {
	Path   string `json:"path"`   // the directory that appears when the job commits
	Suffix string `json:"suffix"` // of the part files, with the dot
	Mode   Mode   `json:"mode,omitempty"`
	// By are columns whose values are in the names of directories, and not in the files: country=DE/part-00000.csv.
	By []string `json:"by,omitempty"`
	// FileBytes is the size at which a task ends a file and begins another one. Zero is for one file, however large.
	FileBytes int64 `json:"file_bytes,omitempty"`
}

// Lists reports whether the attempts write lists of files in place of single files: see Part.
func (l *Location) Lists() bool { return len(l.By) > 0 || l.FileBytes > 0 }

// Mode says what a sink does with a directory that has its output's name when the job begins.
type Mode uint8

// The modes of a sink.
const (
	Create  Mode = iota // the job fails
	Replace             // the output takes the directory's place
	Append              // the parts are added to those in the directory
)

// ReplaceOutputs lets the sinks replace what is there, except those that append to it.
func (g *Graph) ReplaceOutputs() {
	for i := range g.Nodes {
		if sink := g.Nodes[i].Sink; sink != nil && sink.Mode == Create {
			replacing := *sink // do not change the sink of the job that described itself
			replacing.Mode = Replace
			g.Nodes[i].Sink = &replacing
		}
	}
}
