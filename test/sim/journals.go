package sim

import (
	"bytes"
	"encoding/json"

	"fletch/internal/driver/control/journal"
	"fletch/master/state"
)

// journals writes the journals of all jobs, and reads each when its job has ended.
type journals struct {
	world   *world
	written map[string]*lines
}

// lines are a journal that is being written.
type lines struct {
	writer *journal.Writer
	text   []byte
}

func (j *journals) observe(c state.Command, changes []state.Change, err error) {
	for id, own := range journal.Jobs(c, changes) {
		w := j.written[id]
		if w == nil {
			w = &lines{writer: journal.NewWriter(id)}
			j.written[id] = w
		}
		w.text = w.writer.Append(w.text, c, own, err)
		if len(own) > 0 && own[len(own)-1].After.Status.Ended() {
			j.check(id, w.text)
			w.text = nil
		}
	}
}

// check compares a journal with the job's last line.
func (j *journals) check(id string, text []byte) {
	r, err := journal.Read(bytes.NewReader(text), 1<<30)
	if err != nil {
		j.world.violated(journalComplete, "%s: %v", id, err)
		return
	}
	j.checkIncidents(text)
	if r.End.Job.State != "succeeded" {
		return
	}
	type task struct{ stage, index int }
	counts := map[task]int{}
	for i := range r.Attempts {
		if a := &r.Attempts[i]; a.Outcome == journal.OK && !a.Undone {
			counts[task{a.Stage, a.Task}]++
		}
	}
	for _, s := range r.End.Job.Stages {
		if own := j.world.job(id); own.stages[s.ID].Loop != 0 || own.damaged > 0 {
			continue // the numbers of its tasks repeat
		}
		for i := range s.Tasks {
			if n := counts[task{s.ID, i}]; n != 1 {
				j.world.violated(journalComplete, "%s: stage %d, task %d has %d attempts that count", id, s.ID, i, n)
				return
			}
		}
	}
}

// checkIncidents checks that the incident of each note is what its text says, from which old journals get theirs.
func (j *journals) checkIncidents(text []byte) {
	for line := range bytes.Lines(text) {
		var note journal.Note
		if !bytes.HasPrefix(line, []byte(`{"event":"note"`)) || json.Unmarshal(line, &note) != nil {
			continue
		}
		old, err := journal.Parse(bytes.Replace(line, []byte(`"incident":`), []byte(`"unknown":`), 1))
		if err != nil || old.(*journal.Note).Incident != note.Incident {
			j.world.violated(journalComplete, "%s reads as %+v: %v", line, old, err)
		}
	}
}
