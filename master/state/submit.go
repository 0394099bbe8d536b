package state

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"fletch/internal/base/plan"
)

// Code names what runs a job's functions. It is empty if they are in this process.
type Code struct {
	Plugin  string // SHA-256 of the job's plugin, in hexadecimal digits
	Program string // SHA-256 of the program that opens the plugin; empty if that is the worker's own
	// Protocol is the api.Protocol of the job's program.
	Protocol uint32
}

// validSum reports whether a text is empty or a SHA-256.
func validSum(s string) bool {
	return s == "" || len(s) == 64 && strings.Trim(s, "0123456789abcdef") == ""
}

// Submit adds a job. The submitter chooses the ID, so that it can send the command again.
type Submit struct {
	ID          string
	Graph       *plan.Graph          // valid; the job keeps it: it must not change any more
	Splits      map[int][]plan.Split // by node, of every listed source that a stage reads; must not change either
	Plan        *plan.Plan           // must not change either
	Unlisted    bool                 // there are no Splits and no Plan yet: Listed adds them
	Settings    Settings
	Code        Code
	Args        []string    // the job's own, with passwords masked: see Environment; must not change either
	User        string      // the user who submits
	Environment Environment // must not change either
	At          time.Time
}

const (
	maxArgs = 1 << 20 // bytes of all arguments
	maxUser = 300     // bytes
)

func (c Submit) apply(m *Machine) (Outcome, error) {
	if j := m.jobs[c.ID]; j != nil {
		return Outcome{Job: j}, c.same(j)
	}
	j, err := c.job()
	if err == nil {
		err = m.CheckDirectory(c.Graph)
	}
	if err != nil {
		return Outcome{}, err
	}
	m.jobs[j.ID] = j
	m.active = append(m.active, j.ID)
	m.changed(nil, j)
	if c.User != "" {
		m.noteAboutJob(AuditEntry{User: c.User, Action: "submit", Subject: c.ID, At: c.At})
	}
	return Outcome{Job: j}, nil
}

// CheckDirectory returns an error if a job that has not ended has the checkpoint directory of a graph. Each would remove the other's pieces.
func (m *Machine) CheckDirectory(g *plan.Graph) error {
	if g.Checkpoints == nil {
		return nil
	}
	for _, j := range m.Active() {
		if j.Graph.Checkpoints != nil && j.Graph.Checkpoints.Dir == g.Checkpoints.Dir {
			return fmt.Errorf("job %s has not ended, and keeps its checkpoints in %s: wait for it, cancel it, or choose another directory (--checkpoints)", j.ID, g.Checkpoints.Dir)
		}
	}
	return nil
}

// same returns an error unless this command made the job with its ID. Of an ended job it compares what is still known.
func (c Submit) same(j *Job) error {
	settings, err := c.Settings.withDefaults()
	if err != nil {
		return err
	}
	same := j.Settings == settings && j.Code.Plugin == c.Code.Plugin && slices.Equal(j.Args, c.Args) && j.MadeOf(c.Graph)
	if !j.Status.Ended() && !c.Unlisted && j.Replans == 0 {
		same = same && reflect.DeepEqual(j.splits, c.Splits)
	}
	if !same {
		return fmt.Errorf("job ID %s belongs to another job: choose another ID", c.ID)
	}
	return nil
}

func (c Submit) job() (*Job, error) {
	settings, err := c.validate()
	if err != nil {
		return nil, err
	}
	j := &Job{
		ID: c.ID, Graph: c.Graph, Settings: settings, Code: c.Code, Args: c.Args, User: c.User, Submitted: c.At,
		Environment: c.Environment, Unlisted: true, NextAction: ActionList,
	}
	if c.Unlisted {
		return j, nil
	}
	return j, j.adopt(c.Splits, c.Plan)
}

// Draft returns the job as it is before its sources are listed. No machine has it.
func (c Submit) Draft() (*Job, error) {
	c.Unlisted = true
	return c.job()
}

// validate does not validate the graph. Every leader has done that before it proposed a job, and a later build may have other limits.
func (c Submit) validate() (Settings, error) {
	if err := validJobID(c.ID); err != nil {
		return Settings{}, err
	}
	args := 0
	for _, arg := range c.Args {
		args += len(arg)
	}
	switch {
	case args > maxArgs:
		return Settings{}, fmt.Errorf("job %s has %d bytes of arguments, the limit is %d: put long lists into a file", c.ID, args, maxArgs)
	case len(c.Args) > maxArgs/16:
		return Settings{}, fmt.Errorf("job %s has %d arguments, the limit is %d: put long lists into a file", c.ID, len(c.Args), maxArgs/16)
	case !validSum(c.Code.Plugin):
		return Settings{}, fmt.Errorf("job %s: %.*q is not the SHA-256 of a plugin", c.ID, maxJobID, c.Code.Plugin)
	case !validSum(c.Code.Program):
		return Settings{}, fmt.Errorf("job %s: %.*q is not the SHA-256 of a program", c.ID, maxJobID, c.Code.Program)
	case !validSum(c.Environment.Files):
		return Settings{}, fmt.Errorf("job %s: its files are not named by a SHA-256", c.ID)
	case len(c.User) > maxUser:
		return Settings{}, fmt.Errorf("job %s: the user's name has %d bytes, the limit is %d", c.ID, len(c.User), maxUser)
	}
	return c.Settings.withDefaults()
}
