package report

// Abandoned is the result of giving up an unfinished run.
type Abandoned struct {
	// RunID is the run's name. It is empty if only leftovers of unknown runs were removed.
	RunID   string            `json:"run_id"`
	Outputs []AbandonedOutput `json:"outputs"`
	// Notes say for people what was removed, and what follows.
	Notes []string `json:"notes,omitempty"`
}

// AbandonedOutput says whether an output has the rows of an abandoned run.
type AbandonedOutput struct {
	// Path is empty if the job no longer has the output.
	Path string `json:"path"`
	// State is "published", "missing" or "unknown".
	State string `json:"state"`
	// Error says why the output could not be reached. What is staged there has stayed.
	Error string `json:"error,omitempty"`
}
