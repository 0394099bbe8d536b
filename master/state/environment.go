package state

// Environment is what a submitter gives to the executors of one job. A job that has ended and has no leftovers has none.
type Environment struct {
	Variables []string // NAME=value
	Sealed    [][]byte // the job's secrets, as trust.Credentials.Seal returns them; nil if it has none
	Files     string   // SHA-256 of the archive of its files; empty if it has none
}

// IsZero reports whether the job is given nothing.
func (e *Environment) IsZero() bool {
	return len(e.Variables) == 0 && len(e.Sealed) == 0 && e.Files == ""
}

// Reseal replaces a job's sealed secrets with the same secrets, sealed with the cluster's current keys.
type Reseal struct {
	Job    string
	Sealed [][]byte
}

func (c Reseal) apply(m *Machine) (Outcome, error) {
	if j := m.jobs[c.Job]; j != nil && j.Leftovers {
		return m.amend(c.Job, func(j *Job) { j.Environment.Sealed = c.Sealed }), nil
	}
	return m.change(c.Job, c.change)
}

func (c Reseal) change(j *Job) (*Job, error) {
	if len(j.Environment.Sealed) == 0 { // it has ended meanwhile
		return j, nil
	}
	after := *j
	after.Environment.Sealed = c.Sealed
	return &after, nil
}
