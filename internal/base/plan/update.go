package plan

// Update is what a commit stores in an output besides its records and its consumed files.
type Update struct {
	// Commit identifies the commit, so that the output can be asked whether it has happened. It may be empty.
	Commit string `json:"commit,omitempty"`
	// Run is the entry of the run that commits, and empty if that has no name. The commit does nothing if the output has it.
	Run string `json:"run,omitempty"`
	// Replaces says that the run's result takes the place of the earlier ones. A compacted copy is no new result.
	Replaces bool `json:"replaces,omitempty"`
	// Supersedes are the entries of earlier runs that have failed, and that must not replace the output after this one.
	Supersedes []string `json:"supersedes,omitempty"`
	// Roots are the directories in which the job's new files were listed.
	Roots     []Root    `json:"roots,omitempty"`
	Positions []Advance `json:"positions,omitempty"`
	// Repeats lets the commit happen although the output has Run, because it is a Repair.
	Repeats bool `json:"repeats,omitempty"`
	// Entry is added to the output's ledger, and is in the encoding of package ledger. It may be empty.
	Entry string `json:"entry,omitempty"`
}

// Root is a directory, or a prefix in a store, from which a job has consumed files.
type Root struct {
	Job  string `json:"job"` // its name
	Path string `json:"path"`
}

// ConnectorRoot begins the Path of the Root of a connector's source or a table, whose name follows.
const ConnectorRoot = "connector "

// Advance moves the position of a connector's source or a table. The commit fails unless the output has the position From. If only To is empty, the
// output forgets the source.
type Advance struct {
	Source string `json:"source"`
	From   string `json:"from"`
	To     string `json:"to"`
}
