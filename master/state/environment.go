package state

// Environment is what a submitter gives to the executors of one job. A job that has ended and has no leftovers has none.
type Environment struct {
	Variables []string // NAME=value
	Encrypted [][]byte // the job's secrets, as trust.Credentials.Encrypt returns them; nil if it has none
	Files     string   // SHA-256 of the archive of its files; empty if it has none
	// If Job.Args has masked passwords, the real arguments are in Encrypted. Only an open cluster, which has no key, has
	// them in Args.
	Args     []string
	OnlyArgs bool // Encrypted has no declared secret, so the job needs no sandbox
}

// IsZero reports whether the job is given nothing.
func (e *Environment) IsZero() bool {
	return len(e.Variables) == 0 && len(e.Encrypted) == 0 && len(e.Args) == 0 && e.Files == ""
}

// Reencrypt replaces a job's encrypted secrets with the same secrets, encrypted with the cluster's current keys.
type Reencrypt struct {
	Job       string
	Encrypted [][]byte
}

func (c Reencrypt) apply(m *Machine) (Outcome, error) {
	if j := m.jobs[c.Job]; j != nil && j.Leftovers {
		return m.amend(c.Job, func(j *Job) { j.Environment.Encrypted = c.Encrypted }), nil
	}
	return m.change(c.Job, c.change)
}

func (c Reencrypt) change(j *Job) (*Job, error) {
	if len(j.Environment.Encrypted) == 0 { // it has ended meanwhile
		return j, nil
	}
	after := *j
	after.Environment.Encrypted = c.Encrypted
	return &after, nil
}
