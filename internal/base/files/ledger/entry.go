package ledger

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"fletch/internal/base/plan"
)

// Entry describes one commit to an output.
type Entry struct {
	Number int64  `json:"number"` // from 1 on
	Commit string `json:"commit"` // the ID under which it was staged
	Run
	Kind Kind `json:"kind"`
	// Listed is the time at which an incremental run has chosen its input. A redo keeps that of its run.
	Listed int64 `json:"listed,omitempty"`
	// Tracked says that the run has compared its input with the job's position, and added it there.
	Tracked bool `json:"tracked,omitempty"`
	// Agreed says that the run has found all its outputs to have the same earlier runs.
	Agreed bool `json:"agreed,omitempty"`
	// Replaces says that it has removed all earlier rows.
	Replaces bool `json:"replaces,omitempty"`
	// Rewrites says that the run has read the table whose rows it replaces, so these may still be there.
	Rewrites bool `json:"rewrites,omitempty"`
	// Supersedes is that of plan.Update.
	Supersedes []string `json:"supersedes,omitempty"`

	// Repair says that the commit was one, at the time Repaired. A redo has removed the rows of the commits in Redoes.
	Repair      plan.Repair `json:"repair,omitempty"`
	Repaired    int64       `json:"repaired,omitempty"`
	Redoes      []string    `json:"redoes,omitempty"`
	RemovedRows int64       `json:"removed_rows,omitempty"`

	// Position names the position that has consumed the inputs. That of the output's first job has the empty name.
	Position string         `json:"position,omitempty"`
	Advances []plan.Advance `json:"advances,omitempty"` // of tables and connectors
	Inputs   []Input        `json:"inputs,omitempty"`
	// Ranges is what the run has read of tables and connectors, whereas a position may skip rows, or stay as it is.
	Ranges []plan.Advance `json:"ranges,omitempty"`
	// Revisions has exec.TableListing.Applied of a redo.
	Revisions []string `json:"revisions,omitempty"`
	// Skips is that of the job's summary. Only entries of format 1 have it.
	Skips map[string]int64 `json:"skips,omitempty"`
	// Keeps has the outputs upstream whose replaced parts had other rows than the new ones, as --reread has asserted.
	Keeps []string `json:"keeps,omitempty"`
	// Unlisted says that the inputs are missing, because there were too many.
	Unlisted bool `json:"unlisted,omitempty"`
	// Emptied has the partitions of a directory from which it has removed all earlier files. A redo removes only its
	// run's files from those that the run has written.
	Emptied []string `json:"emptied,omitempty"`

	Files      []plan.Written   `json:"files,omitempty"`
	Rows       int64            `json:"rows"`
	Quarantine plan.Quarantined `json:"quarantine,omitzero"`
}

// Overwrites reports whether it has removed the earlier rows of the output, or of some partitions.
func (e *Entry) Overwrites() bool { return e.Replaces || e.ReplacesPartitions() }

// IsUntracked reports whether it is a load whose inputs no position has.
func (e *Entry) IsUntracked() bool { return e.Kind == Full && !e.Tracked }

// ReplacesPartitions reports whether it has removed the earlier rows of some partitions.
func (e *Entry) ReplacesPartitions() bool {
	return slices.ContainsFunc(e.Files, func(f plan.Written) bool { return f.Replaces != "" })
}

// Range returns what an entry has read of a source. A full load has read a table up to a snapshot.
func (e *Entry) Range(source string) (_ plan.Advance, known bool) {
	if i := slices.IndexFunc(e.Ranges, func(a plan.Advance) bool { return a.Source == source }); i >= 0 {
		return e.Ranges[i], true
	}
	i := slices.IndexFunc(e.Inputs, func(in Input) bool { return in.Name == source })
	if i < 0 || e.Kind != Full {
		return plan.Advance{Source: source}, false
	}
	return plan.Advance{Source: source, To: e.Inputs[i].Version}, true
}

// Kind says how a run reads its input.
type Kind string

// The kinds.
const (
	Incremental Kind = "incremental" // it has a position
	Full        Kind = "full"
	Copy        Kind = "copy" // it rewrites the rows of an output
)

// Run identifies a run, and says what its command was.
type Run struct {
	Job       string     `json:"job"`
	Name      string     `json:"run,omitempty"`
	Args      string     `json:"args,omitempty"`      // as in plan.Graph
	Flags     plan.Flags `json:"flags,omitzero"`      // likewise
	Submitted int64      `json:"submitted,omitempty"` // likewise, of the first try
	// Sources is a hash of the names of its sources. Outputs has one for each output.
	Sources string   `json:"sources,omitempty"`
	Outputs []string `json:"outputs,omitempty"`
	// CleanSources is Sources for the shortest spelling of the names, if they have another one.
	CleanSources string `json:"clean_sources,omitempty"`
}

// OutputKey returns what Run.Outputs has for the key of a sink in the record.
func OutputKey(key string) string { return fmt.Sprintf("%.6x", sha256.Sum256([]byte(key))) }

// ID returns the value of --id that means the run: its name, or else its time.
func (r Run) ID() string {
	if r.Name != "" {
		return r.Name
	}
	return time.Unix(0, r.Submitted).UTC().Format("20060102T150405.000000Z")
}

// argsDigits is how much of the hash of the arguments a label has.
const argsDigits = 16

// Label returns what manifest.State.Runs has of a run, such as nightly/2026-05-01/5d1a7c03e1d30788. It is empty if the
// run has no name.
func (r Run) Label() string {
	if r.Name == "" {
		return ""
	}
	return fmt.Sprintf("%s/%s/%*.*s", url.PathEscape(r.Job), r.Name, argsDigits, argsDigits, r.Args)
}

// OwnsLabel reports whether a label is that of a run of the same job.
func (r Run) OwnsLabel(label string) bool { return strings.HasPrefix(label, url.PathEscape(r.Job)+"/") }

// sharesName reports whether another run has the job and the name of this one, but other arguments.
func (r Run) sharesName(other Run) bool {
	return r.Name != "" && r.Name == other.Name && r.Job == other.Job && r.Label() != other.Label()
}

// Repeats reports whether a run is an earlier one of its name again, although its arguments differ. Names are scoped by
// outputs, so runs that share only some of these may be different ones, such as one for each customer.
func (r Run) Repeats(earlier Run) bool {
	return r.HasOutputsOf(earlier) || r.hasSourcesOf(earlier) && Nested(r.Outputs, earlier.Outputs)
}

func (r Run) hasSourcesOf(other Run) bool {
	return r.Sources == other.Sources || cmp.Or(r.CleanSources, r.Sources) == cmp.Or(other.CleanSources, other.Sources)
}

// HasInputOf reports whether two runs have the same sources and flags, apart from spellings and ignored flags.
func (r Run) HasInputOf(other Run) bool {
	return r.hasSourcesOf(other) && other.Flags != nil && len(r.Flags.ChangedSince(other.Flags)) == 0
}

// HasOutputsOf reports whether two runs have the same outputs.
func (r Run) HasOutputsOf(other Run) bool {
	return len(r.Outputs) == len(other.Outputs) && Nested(r.Outputs, other.Outputs)
}

// Nested reports whether one set of outputs contains the other.
func Nested(a, b []string) bool {
	if len(a) > len(b) {
		a, b = b, a
	}
	return !slices.ContainsFunc(a, func(output string) bool { return !slices.Contains(b, output) })
}

// String names a run for people.
func (r Run) String() string {
	if r.Name == "" {
		return "an unnamed run of job " + r.Job
	}
	return "run " + r.Name + " of job " + r.Job
}
