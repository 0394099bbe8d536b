package report

import "fletch/internal/plan"

// Plan is what a job prints with --explain and --json.
type Plan struct {
	Graph  *plan.Graph  `json:"graph"`
	Stages []plan.Stage `json:"stages"`
	// Notes say what the job would take from earlier runs, or replace.
	Notes []string `json:"notes,omitempty"`
}
