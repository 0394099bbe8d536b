package render

import (
	"io"

	"fletch/internal/base/plan"
	"fletch/internal/base/text/terminal"
	"fletch/report"
)

// JSON writes the job as indented JSON.
func JSON(w io.Writer, j report.Job) error { return terminal.PrintJSON(w, WithLists(j)) }

// WithLists returns the job with its nil lists replaced by empty ones, so that JSON never shows them as null.
func WithLists(j report.Job) report.Job {
	if j.Stages == nil {
		j.Stages = []report.Stage{}
	}
	if j.Outputs == nil {
		j.Outputs = []report.Output{}
	}
	if j.Counters == nil {
		j.Counters = map[string]int64{}
	}
	if j.Advice == nil {
		j.Advice = []report.Advice{}
	}
	if j.Events == nil {
		j.Events = []report.Event{}
	}
	return j
}

// Plan is what a job prints with --explain and --json.
type Plan struct {
	Graph  *plan.Graph  `json:"graph"`
	Stages []plan.Stage `json:"stages"`
	// Notes say what the job would take from earlier runs, or replace.
	Notes []string `json:"notes,omitempty"`
}
