package state

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Event is something that happened to a job, described for people.
type Event struct {
	At       time.Time
	Text     string
	Incident Incident
}

// A job keeps its latest events, and as much of each text as fits on a line.
const (
	maxEvents    = 100
	maxEventText = 300 // bytes
)

// Note adds an event to a job that has not ended.
type Note struct {
	Job      string
	Text     string
	Incident Incident
	At       time.Time
}

func (c Note) apply(m *Machine) (Outcome, error) {
	return m.change(c.Job, func(j *Job) (*Job, error) {
		if j.Status.Ended() {
			return j, j.open()
		}
		return j.noteIncident(c.At, c.Text, c.Incident), nil
	})
}

// note returns the job with one more event.
func (j *Job) note(at time.Time, text string) *Job { return j.noteIncident(at, text, Incident{}) }

// noteIncident is note with an incident. An event that is already there changes nothing, so a command may be sent
// again.
func (j *Job) noteIncident(at time.Time, text string, incident Incident) *Job {
	incident.Store, incident.Detail = cut(incident.Store, maxEventText), cut(incident.Detail, maxEventText)
	e := Event{At: at, Text: cut(text, maxEventText), Incident: incident}
	if slices.ContainsFunc(j.Events, func(old Event) bool { return old.At.Equal(at) && old.Text == e.Text }) {
		return j
	}
	after := *j
	after.Events = append(slices.Clone(j.Events[max(len(j.Events)+1-maxEvents, 0):]), e)
	return &after
}

// noteFailure adds an event about an attempt that failed.
func (j *Job) noteFailure(f *Failure) *Job {
	where := ""
	if f.Worker != "" {
		where = " on " + f.Worker
	}
	line, _, _ := strings.Cut(f.Message, "\n")
	return j.note(f.At, fmt.Sprintf("an attempt of stage %d, task %d failed%s: %s", f.Attempt.Stage, f.Attempt.Task, where, line))
}
