// Package report has the plain values that describe a job, its runs and its user. local.Run returns a [Job], and package
// client reports the same for a cluster. They are also what the commands print with --json, and
// docs/reference/json-output.md describes their fields.
package report

import (
	"time"

	"fletch/internal/base/plan"
)

// State is the lifecycle state of a job.
type State string

// The states of a job.
const (
	Waiting   State = "waiting"
	Running   State = "running"
	Succeeded State = "succeeded"
	Failed    State = "failed"
	Cancelled State = "cancelled"
)

// Job is a snapshot of a job.
type Job struct {
	ID              string           `json:"id"`
	Name            string           `json:"name"`
	RunID           string           `json:"run_id,omitempty"` // the name of the run that it is a try of
	State           State            `json:"state"`
	Stages          []Stage          `json:"stages"`
	Outputs         []Output         `json:"outputs"`
	Counters        map[string]int64 `json:"counters"`             // the user's counters: see engine.Task.Add
	Warnings        []string         `json:"warnings,omitempty"`   // about its inputs and outputs, and of its tasks
	FailedRecords   int64            `json:"failed_records"`       // records that were quarantined
	Quarantine      string           `json:"quarantine,omitempty"` // the file with these records
	Lost            Lost             `json:"lost,omitzero"`        // files and long records, each of which is one of FailedRecords
	Error           string           `json:"error,omitempty"`
	Stopped         bool             `json:"stopped,omitempty"` // the error is a stop: see fault.Stop
	Seconds         float64          `json:"seconds"`           // wall-clock time
	CPUSeconds      float64          `json:"cpu_seconds"`
	InputBytes      int64            `json:"input_bytes"` // the size of the input files, however much of them was read
	InputFiles      int              `json:"input_files"`
	LeftOut         int              `json:"left_out"`                   // files beside the input files that are not input
	LeftOutExample  string           `json:"left_out_example,omitempty"` // one of them
	PeakMemoryBytes int64            `json:"peak_memory_bytes"`
	Parallelism     int              `json:"parallelism"`     // cores that the job may use
	Waits           string           `json:"waits,omitempty"` // what the job waits for, if it can't continue by itself
	Events          []Event          `json:"events"`          // the oldest first
	Loops           []Loop           `json:"loops,omitempty"`
	Notes           []string         `json:"notes,omitempty"`       // what it has taken from earlier jobs, and what not
	Checkpoints     string           `json:"checkpoints,omitempty"` // the directory from which it can be resumed
	Priority        int              `json:"priority,omitempty"`
	WallTime        []TimePart       `json:"wall_time,omitempty"`
	Advice          []Advice         `json:"advice"` // what has made it slow

	// Repair is "redo" or "rebuild" if the job has that flag.
	Repair string `json:"repair,omitempty"`
	// EarlierOutputs are those that an earlier try of the run has published. They are not among Outputs.
	EarlierOutputs []EarlierOutput `json:"earlier_outputs,omitempty"`
	// Joins are those that have run, in the order of the job's code. They are set once the job has succeeded.
	Joins []Join `json:"joins,omitempty"`
}

// Event is something that happened to a job, such as the loss of a worker.
type Event struct {
	Time time.Time `json:"time"`
	Text string    `json:"text"`
}

// Stage is a snapshot of one stage.
type Stage struct {
	ID            int          `json:"id"`
	Name          string       `json:"name"`  // its operators, such as "textio.Read → FlatMap → Reduce"
	Tasks         int          `json:"tasks"` // as far as they are planned
	Completed     int          `json:"completed"`
	Running       int          `json:"running"`
	Attempts      int          `json:"attempts"` // started so far
	Metrics       plan.Metrics `json:"metrics"`
	Seconds       float64      `json:"seconds"`                  // from the start of its first attempt until now, or until it ended
	ExpectedBytes int64        `json:"expected_bytes,omitempty"` // of its input files; zero if it reads none
	FailedRecords int64        `json:"failed_records"`           // records that it has quarantined
	Skew          *plan.Skew   `json:"skew,omitempty"`           // a partition that it reads and that is much larger than the others
	Input         string       `json:"input,omitempty"`          // the files or items that it reads, if it begins with a source
	Reads         []int        `json:"reads,omitempty"`          // the stages whose shuffled records its tasks divide among them
	Lookups       []int        `json:"lookups,omitempty"`        // the stages that have written its side inputs
	Concurrency   int          `json:"concurrency,omitempty"`    // the most calls that it has in flight; zero if it makes none
	Progress      float64      `json:"progress,omitempty"`       // the share of its input files that it has read; zero unless it is running
	Needs         string       `json:"needs,omitempty"`          // what it asks of workers, such as "the label gpu"
}

// Lost counts the files and the long records that a job has quarantined.
type Lost = plan.Lost

// Output describes what one sink has published.
type Output struct {
	Path  string `json:"path"`
	Parts int    `json:"parts"`
	Rows  int64  `json:"rows"`
	Bytes int64  `json:"bytes"`
}

// EarlierOutput describes what an earlier try of a run has published in one sink.
type EarlierOutput struct {
	Path        string `json:"path"`
	Parts       int    `json:"parts"`
	Rows        int64  `json:"rows"`
	Quarantined int64  `json:"quarantined"` // records that it has added to the output's quarantine
}
