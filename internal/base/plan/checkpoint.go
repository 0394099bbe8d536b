package plan

import (
	"cmp"
	"errors"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Checkpoint describes an exchange whose records are stored in the job's checkpoint directory, not on the workers. Each split or partition
// that a stage reads becomes one piece, which is one partition of the exchange: see KeptPartition. The format: docs/format/checkpoint.md.
type Checkpoint struct {
	Name    string `json:"name"`
	Version string `json:"version,omitempty"`
}

// Checkpoints are the submitter's settings for a job's checkpoints and for the saved rounds of its loops.
type Checkpoints struct {
	Dir    string `json:"dir"`              // a directory, or a prefix in a store
	Resume bool   `json:"resume,omitempty"` // use what earlier runs have left there
	Keep   bool   `json:"keep,omitempty"`   // don't remove it after success
	// SaveEvery is the most rounds between two saved states of a loop. Zero saves none.
	SaveEvery int `json:"save_every,omitempty"`
}

// Earlier is what the list step has found of a job's earlier runs.
type Earlier struct {
	// Record is what the begin step writes to the checkpoint directory. Only the job's program reads it.
	Record string `json:"-"`
	// Stored has an entry for each checkpoint, in the order of their nodes.
	Stored      []Stored `json:"stored,omitempty"`
	Unversioned []int    `json:"unversioned,omitempty"` // the sources that may change unnoticed
	Published   []int    `json:"published,omitempty"`   // the sinks that an earlier run has published
	Notes       []string `json:"notes,omitempty"`       // for people
}

// Stored is what the checkpoint directory has of one checkpoint.
type Stored struct {
	Node int    `json:"node"`
	ID   string `json:"id"`             // begins the names of its files
	Note string `json:"note,omitempty"` // for people: how old it is if it is sealed, and otherwise why it is not
	// Seal is nil unless the checkpoint is complete, and its fingerprint is unchanged.
	Seal *Seal `json:"-"`
}

// Seal lists the pieces of a complete checkpoint.
type Seal struct {
	Layout string `json:"layout"` // see planner.Reuse.Layout
	// Origin is equal for checkpoints that have certainly read the same results of volatile stages: see planner.Reuse.
	Origin string `json:"origin"`
	Pieces []Part `json:"pieces"` // in the order of their partitions
	// Quarantine are the files with the records that the stages before the checkpoint have quarantined.
	Quarantine []Part `json:"quarantine,omitempty"`
	// Checksums are those of the checkpoint and of its forks, ranked: see Checksums.Ranked. They are optional.
	Checksums Checksums `json:"checksums,omitempty"`
}

// ErrDamaged is wrapped by the error of an attempt that finds a piece missing or damaged.
var ErrDamaged = errors.New("a stored piece is missing or damaged")

// ErrConflict is the error of a conditional write, to a folder or through a connector, whose condition does not hold.
var ErrConflict = errors.New("the stored value has changed")

// ResumeError says that a job can't be resumed as it is, because its first run was submitted at another time.
type ResumeError struct {
	Submitted int64 // as in Graph
}

func (*ResumeError) Error() string {
	return "a resumed job has to be made with the time of its first run: submit it again while a worker is there"
}

// maxCheckpoints caps the checkpoints of a job. Planning follows each one back to its sources.
const maxCheckpoints = 100

var checkpointName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,39}$`)

// HasCheckpoints reports whether the graph has a checkpoint.
func (g *Graph) HasCheckpoints() bool {
	return g.hasNode(func(n *Node) bool { return n.Checkpoint != nil })
}

// Resumable reports whether a job that fails keeps its checkpoint directory. One that has it only for its loops, unasked, does not.
func (g *Graph) Resumable() bool {
	return g.Checkpoints != nil && (g.HasCheckpoints() || g.Checkpoints.Resume || g.Checkpoints.Dir != g.DefaultCheckpoints())
}

// DefaultCheckpoints returns the checkpoint directory of a job whose submitter names none: a hidden one beside its first output of files. It is
// empty if there is no such output.
func (g *Graph) DefaultCheckpoints() string { return cmp.Or(g.BesideOutputs()...) }

// BesideOutputs returns, for each output of files, what DefaultCheckpoints would return if it were the first.
func (g *Graph) BesideOutputs() (dirs []string) {
	for i := range g.Nodes {
		n := &g.Nodes[i]
		if !n.WritesFiles() || n.WritesStdout() || strings.HasPrefix(n.Sink.Path, "mem:") {
			continue
		}
		output, options := SplitOptions(n.Sink.Path)
		if parent, base := path.Split(strings.TrimRight(output, "/")); base != "" && !strings.HasSuffix(parent, "://") {
			dirs = append(dirs, parent+"."+base+".checkpoints"+options)
		}
	}
	return dirs
}

// StoredOf returns what is stored of a checkpoint, or nil if the job is not listed yet.
func (g *Graph) StoredOf(node int) *Stored {
	for i := 0; g.Earlier != nil && i < len(g.Earlier.Stored); i++ {
		if g.Earlier.Stored[i].Node == node {
			return &g.Earlier.Stored[i]
		}
	}
	return nil
}

// Commits reports whether the job begins and commits a sink. It does not if an earlier run has published it, or if there is nothing to record.
func (g *Graph) Commits(sink int) bool {
	return !slices.Contains(g.Published(), sink) && (!g.NothingNew() || g.advances() || g.Exclusive() && (g.Run.ID != "" || g.Run.Finishes || g.Adopt))
}

// checkpoints checks the names of checkpoints, and their directory.
func (p *problems) checkpoints(g *Graph) {
	named := map[string]*Node{}
	for i := range g.Nodes {
		n := &g.Nodes[i]
		if c := g.Checkpoints; c != nil && n.WritesFiles() {
			p.check(!strings.HasPrefix(strings.TrimSuffix(c.Dir, "/")+"/", strings.TrimSuffix(n.Sink.Path, "/")+"/"),
				"the checkpoints in %s would be inside the output of %s: choose another directory (--checkpoints)", c.Dir, n)
		}
		if n.Checkpoint == nil {
			continue
		}
		name := n.Checkpoint.Name
		p.check(n.Forwards() && n.Loop == nil, "%s: only an exchange that forwards its input can be a checkpoint", n)
		p.check(checkpointName.MatchString(name), "%s: the name is %.*q: use 1 to 40 letters, digits and, after the first, dashes and underscores", n, maxName, name)
		p.check(len(n.Checkpoint.Version) <= maxName, "%s: the version has %d bytes, more than %d", n, len(n.Checkpoint.Version), maxName)
		p.check(named[name] == nil, "%s and %s are both named %s: give each checkpoint its own name", named[name], n, name)
		named[name] = n
	}
	p.check(len(named) <= maxCheckpoints, "the job has %d checkpoints, more than %d", len(named), maxCheckpoints)
	if c := g.Checkpoints; c != nil {
		p.text("checkpoints", "directory", c.Dir, maxPath)
	}
}
