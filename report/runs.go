package report

import "time"

// Runs is what a job's outputs and its record know of its runs.
type Runs struct {
	Job     string   `json:"job"`
	Outputs []string `json:"outputs"` // their paths
	Runs    []Run    `json:"runs"`    // the oldest first
	// File is the absolute name of the file that was looked up, if any.
	File string `json:"file,omitempty"`
	// Unread is nil unless the job reads only new files or rows, and either all runs were asked for or File is new.
	Unread   *Unread  `json:"unread,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	// Errors says which outputs or records could not be read, so that runs may be missing.
	Errors []string `json:"errors,omitempty"`
}

// Run describes one run.
type Run struct {
	// RunID is the value of --id that means the run: its name, or else its time.
	RunID string `json:"run_id"`
	// Job differs from that of Runs if another job has written to the same output.
	Job   string   `json:"job"`
	State RunState `json:"state"`
	// Submitted is the time of its first try. It is zero if the outputs have only its name.
	Submitted time.Time `json:"submitted,omitzero"`
	// Repaired is the time of its latest redo or rebuild.
	Repaired    time.Time   `json:"repaired,omitzero"`
	Outputs     []RunOutput `json:"outputs"`
	Quarantined int64       `json:"quarantined"`     // records
	Notes       []string    `json:"notes,omitempty"` // for people: what is pending, and what to do
	// Inputs and Ranges are left out of the list of all runs.
	Inputs []RunInput `json:"inputs,omitempty"`
	Ranges []RunRange `json:"ranges,omitempty"`
}

// RunState says what has become of a run.
type RunState string

// The states of a run.
const (
	RunSucceeded  RunState = "succeeded"
	RunRedone     RunState = "redone"
	RunPartial    RunState = "partial"    // it has ended, and an output lacks it or its latest redo
	RunRunning    RunState = "running"    // a job holds its lease, and is not known to have ended
	RunUnfinished RunState = "unfinished" // its commit has begun
	RunFailed     RunState = "failed"     // before its commit
	RunUndone     RunState = "undone"     // by restores of its outputs
	RunReplaced   RunState = "replaced"   // by a later run
)

// RunOutput is what one output has of a run.
type RunOutput struct {
	Path  string      `json:"path"`
	State OutputState `json:"state"`
	// Rows counts what the run has written or staged, whatever has happened to it since. It is nil if that is unknown.
	Rows *int64 `json:"rows,omitempty"`
	// Files is left out of the list of all runs.
	Files []RunFile `json:"files,omitempty"`
}

// OutputState says whether an output has the rows of a run.
type OutputState string

// The states of a run in an output. It has the rows in the first three.
const (
	OutputPublished OutputState = "published"
	OutputCompacted OutputState = "compacted"
	OutputOutdated  OutputState = "outdated" // another output has a later redo
	OutputStaged    OutputState = "staged"
	OutputRefused   OutputState = "refused" // they are staged, and the output has rejected them
	OutputMissing   OutputState = "missing"
	OutputUnused    OutputState = "unused" // the run is a compaction or of another job, and had other outputs
	OutputUndone    OutputState = "undone"
	OutputReplaced  OutputState = "replaced"
	OutputUnknown   OutputState = "unknown" // it can't be read, or stores nothing about runs
)

// RunFile is a file that a run has written.
type RunFile struct {
	Name string `json:"name"` // relative to the output, or to a table's directory of data
	Rows int64  `json:"rows"`
}

// RunInput is a file, or a table that is read as a whole.
type RunInput struct {
	Name  string `json:"name"`
	Bytes int64  `json:"bytes"`
	// Version is the modification time on a disk, and otherwise what the store or the table calls it.
	Version string `json:"version,omitempty"`
	// Use is empty if the run has read it. Otherwise it is "adopted", "skipped" or "moved".
	Use string `json:"use,omitempty"`
	// OtherNames are those under which runs have seen the same file, the latest last.
	OtherNames []string `json:"other_names,omitempty"`
}

// RunRange is the rows of a table or a connector between two positions. From is empty at the beginning.
type RunRange struct {
	Source string `json:"source"`
	From   string `json:"from"`
	To     string `json:"to"`
}

// Unread is the input that no run has committed or staged.
type Unread struct {
	Files  []RunInput `json:"files"`
	Ranges []RunRange `json:"ranges,omitempty"`
	// Error says why the next run would stop. The lists are then empty.
	Error string `json:"error,omitempty"`
}
