package plan

// Repair says that a job replaces rows which earlier jobs have committed. It is empty for an ordinary job.
type Repair string

// The repairs. Each is the name of its flag.
const (
	Redo    Repair = "redo"    // of the run with the job's name
	Rebuild Repair = "rebuild" // of all runs
)

// Repair returns what the job repairs. One that only finishes another commit repairs nothing itself.
func (g *Graph) Repair() Repair {
	switch r := g.Run; {
	case r == nil || r.Finishes:
	case r.Redo:
		return Redo
	case r.Rebuild:
		return Rebuild
	}
	return ""
}

// RunCommit says for which run a sink commits.
type RunCommit struct {
	// Job and Run are their names. A run without a name has the one that its listing shows.
	Job, Run string
	// Removal is nil unless the commit is a repair.
	Removal *Removal
}

// Removal is what a repair removes from an output, in the commit that adds its new rows. It has neither files nor rows
// if the output lacks the run.
type Removal struct {
	// All removes every row and quarantined record. Files and Rows are then those of all recorded runs.
	All bool
	// ErasesOthers lets it remove rows that the sink can't attribute to these runs, because the user has given --adopt.
	ErasesOthers bool
	// Files are the run's files, except those in partitions that later runs have replaced.
	Files []Written
	// Rows counts the records that the run has written.
	Rows       int64
	Quarantine []Quarantined
	// Later has the RunTag of each run that began after this one.
	Later []string
}

// Quarantined identifies the consecutive lines that one commit has added to an output's quarantine.
type Quarantined struct {
	Rows   int64  `json:"rows"`
	Bytes  int64  `json:"bytes"`
	CRC32C uint32 `json:"crc32c"`
}

// RunTag returns the text with which a connector marks the rows of a run.
func RunTag(job, run string) string { return job + "/" + run }

// repair checks the flags of a repair.
func (p *problems) repair(g *Graph) {
	r, flag := g.Run, g.Repair()
	if flag == "" {
		return
	}
	p.check(!r.Redo || !r.Rebuild, "--redo replaces the rows of one run, and --rebuild those of all: choose one of them")
	p.check(!r.Redo || r.ID != "", "--redo needs the name of a run (--id): fletch runs list shows the names")
	p.check(!r.Rebuild || r.ID != "", "--rebuild needs a new name for its run (--id)")
	p.check(!r.Reread && !r.Recompute, "--%s chooses its own input: leave out --reread and --recompute", flag)
	p.check(g.Copy() == nil, "--%s is not for a job with sink.CopyOf: repair the job that has written the rows", flag)
	p.check(!r.Rebuild || g.OnlyNew(), "--rebuild is for jobs that read with OnlyNewFiles or OnlyNewRows, and job %s "+
		"does not: redo its runs, or repeat them with new outputs", g.Job)
}
