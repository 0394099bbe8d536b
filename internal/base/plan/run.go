package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// RunSpec relates a job to the other jobs of the same command. A run is the work that a command asks for, and each job is one try at it. The
// protocol: docs/format/runs.md.
type RunSpec struct {
	// ID is the name that the user has given the run. It may be empty.
	ID string
	// Dir is where the records of the job's runs are. If it is empty, they are in the first connector that stores state.
	Dir string
	// TimesDir has the times of the job's runs. It is empty unless the run has a name, and the path of an output depends
	// on the job's time.
	TimesDir string
	// Backdated says that the job has the time which a ResumeError has asked for.
	Backdated bool
	// Lease is the term of the job's leases.
	Lease time.Duration
	// Resume continues the unfinished run without a name.
	Resume bool
	// Recompute discards the staged records that an output has refused, and computes them again.
	Recompute bool
	// Reread reads input whose records the outputs may already have, instead of stopping.
	Reread bool
	// Redo and Rebuild replace committed rows: see Repair.
	Redo, Rebuild bool
	// Finishes makes the job complete the commit that another run has decided: see UnfinishedError.
	Finishes bool
	// Code changes whenever the job's code does.
	Code string
	// MaxFiles and MaxBytes limit the new files that the run reads. Zero is no limit.
	MaxFiles, MaxBytes int64

	// Progress is set by the list step.
	Progress *Progress
}

// Progress is what the list step has found of a run's earlier tries.
type Progress struct {
	// Published are the sinks that the job need not write: they are published, or their staged parts only wait for the commit.
	Published []int
	Notes     []string       // for people
	Warnings  []string       // of the list step, for the reports of a cluster
	Staged    []StagedTotals // for reports; no step depends on them
	Earlier   []StagedTotals // likewise, of the outputs that an earlier try has published
	// Only the job's program reads these two. The clean-up needs only State.
	State, Files string
}

// StagedTotals counts what an earlier try has staged for a sink whose commit the job completes.
type StagedTotals struct {
	Sink, Parts int
	Rows, Bytes int64
	Quarantined int64 // records in the sink's quarantine
}

// The terms of leases.
const (
	DefaultLease = 30 * time.Second
	MinLease     = 100 * time.Millisecond
	MaxLease     = time.Hour
)

// RenewEvery returns the time between two renewals of the job's leases. Several may fail before a lease expires.
func (r *RunSpec) RenewEvery() time.Duration { return r.Lease / 6 }

// maxRunID is the longest name of a run, in bytes. It is that of Airflow.
const maxRunID = 250

// CheckRunID returns an error unless a text can name a run.
func CheckRunID(id string) error {
	if len(id) > maxRunID || !utf8.ValidString(id) || strings.ContainsFunc(id, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return fmt.Errorf("want up to %d bytes of printable text", maxRunID)
	}
	return nil
}

// Sinks returns the graph's sinks, in the order in which they were added.
func (g *Graph) Sinks() (sinks []*Node) {
	for i := range g.Nodes {
		if g.Nodes[i].Sink != nil {
			sinks = append(sinks, &g.Nodes[i])
		}
	}
	return sinks
}

// CommitOrder returns the sinks in the order of their commits, which is mostly that of Sinks.
//
// Standard output is last, so that nothing is printed if another output fails, and a closed pipe does not affect the others. In a run with a name or
// a position, the failures of calls are first. If they had to be computed again after the results were published, a request that succeeds only
// then would be in neither output.
func (g *Graph) CommitOrder() []*Node {
	sinks, rank := g.Sinks(), map[*Node]int{}
	yieldsFailures := func(id int) bool { return g.Nodes[id].Role == RoleCallFailures }
	for _, n := range sinks {
		switch {
		case n.WritesStdout():
			rank[n] = 1
		case g.Exclusive() && slices.ContainsFunc(g.Ancestors(n.ID), yieldsFailures):
			rank[n] = -1
		}
	}
	slices.SortStableFunc(sinks, func(a, b *Node) int { return rank[a] - rank[b] })
	return sinks
}

// Lasts reports whether a sink's output outlives the process.
func (n *Node) Lasts() bool {
	return n.Connector != nil || !n.WritesStdout() && !strings.HasPrefix(n.Sink.Path, "mem:")
}

// Appends reports whether a sink would double its records if it were written twice.
func (n *Node) Appends() bool {
	if n.Connector != nil {
		return n.Connector.Effect == Appends
	}
	return n.Sink.Mode == Append && !n.Sink.ReplacesPartitions
}

// Creates reports whether a sink writes a directory that must not exist yet.
func (n *Node) Creates() bool { return n.WritesFiles() && n.Sink.Mode == Create }

// ReplacesPartitions reports whether a sink removes the earlier rows of the partitions that it writes.
func (n *Node) ReplacesPartitions() bool {
	if n.Connector != nil {
		return n.WritesTable() && n.Connector.Effect == Upserts
	}
	return n.Sink.ReplacesPartitions
}

// Replaces reports whether a sink removes what earlier jobs have written.
func (n *Node) Replaces() bool {
	if n.Connector != nil {
		return n.Connector.Effect == Replaces
	}
	return n.Sink.Mode == Replace
}

// Destination identifies where a sink writes. Sinks of connectors may share one.
type Destination struct {
	Path    string
	Address uint64 // as in Connector
}

// Destination returns that of a sink.
func (n *Node) Destination() Destination {
	if n.Connector == nil {
		return Destination{Path: n.Sink.Path}
	}
	return Destination{n.Sink.Path, n.Connector.Address}
}

// StoresState reports whether a sink's output can store names of runs and positions of sources.
func (n *Node) StoresState() bool { return n.Lasts() && (n.Connector == nil || n.Connector.State) }

// Exclusive reports whether the job holds the record of its runs from its begin to its end, so that the job's other runs wait. One that reads new
// files into one directory needs no record, because its one commit decides.
func (g *Graph) Exclusive() bool {
	return g.Run != nil && (g.Run.ID != "" || g.Run.Finishes || g.OnlyNew() && (len(g.Sinks()) > 1 || g.HasConnectors() || g.HasTables()))
}

// KeepsRecord reports whether the job has a record, with its decision to commit. One that is not exclusive has it only if it can be resumed,
// or if a repetition could append to one output what it could not commit to the next.
func (g *Graph) KeepsRecord() bool {
	sinks := slices.DeleteFunc(g.Sinks(), func(n *Node) bool { return !n.Lasts() })
	if g.Run == nil || len(sinks) == 0 || g.Run.Dir == "" && !slices.ContainsFunc(sinks, (*Node).StoresState) {
		return false
	}
	return g.Exclusive() || g.Resumable() || slices.ContainsFunc(sinks[:len(sinks)-1], (*Node).Appends)
}

// Published returns the sinks that the job need not write.
func (g *Graph) Published() (sinks []int) {
	if g.Earlier != nil {
		sinks = g.Earlier.Published
	}
	if g.Run != nil && g.Run.Progress != nil {
		sinks = slices.Concat(sinks, g.Run.Progress.Published)
	}
	return sinks
}

// BusyError says that another job has the record of the job's runs. The submitter waits for its end, and tries again.
type BusyError struct {
	Job  string // its ID
	Same bool   // it is a try of the same run
}

func (e *BusyError) Error() string {
	if e.Same {
		return fmt.Sprintf("the run is going on as job %s", e.Job)
	}
	return fmt.Sprintf("job %s is running with the same outputs", e.Job)
}

// UnfinishedError says that another run has decided to commit, and has not finished. The submitter runs the job with RunSpec.Finishes first.
type UnfinishedError struct{}

func (*UnfinishedError) Error() string {
	return "an earlier run has not finished its commit: fletch run, fletch submit and client.Run finish it first"
}

// run checks the settings of a run against the job's outputs.
func (p *problems) run(g *Graph) {
	r := g.Run
	if r == nil {
		return
	}
	p.repair(g)
	err := CheckRunID(r.ID)
	p.check(err == nil, "--id: %v", err)
	p.check(r.Lease >= MinLease && r.Lease <= MaxLease, "--lease is %v: use %v to %v", r.Lease, MinLease, MaxLease)
	p.check(r.MaxFiles >= 0 && r.MaxBytes >= 0, "the limits of new files are %d files and %d bytes: use positive numbers", r.MaxFiles, r.MaxBytes)
	p.text("run", "directory", r.Dir+"/", maxPath)
	p.text("run", "directory of times", r.TimesDir+"/", maxPath)
	p.check(!r.Reread || !g.Adopt, "--adopt skips the input that stops a run, and --reread reads it: choose one of them")
	p.check(!r.Reread || r.ID != "" || g.OnlyNew(),
		"--reread is for runs with --id, and for jobs that read with OnlyNewFiles or OnlyNewRows: leave out the flag")
	p.check(r.MaxFiles == 0 && r.MaxBytes == 0 || slices.ContainsFunc(g.Nodes, func(n Node) bool { return n.Source != nil && n.Source.OnlyNew && !n.HasPosition() }),
		"--max-new-files and --max-new-bytes are for jobs that read with the option OnlyNewFiles, and job %s does not: leave them out", g.Job)
	for _, n := range g.Sinks() {
		p.check(r.ID == "" || n.StoresState(), "%s can't record the name of a run: leave out --id, or %s", n, stateAdvice(n))
	}
}

// stateAdvice says how a sink could store state.
func stateAdvice(n *Node) string {
	if n.Connector != nil {
		return "give the connector the functions Load, Save and CommitWith"
	}
	return "write to a directory"
}
