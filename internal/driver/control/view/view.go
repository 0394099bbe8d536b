// Package view describes jobs for people. It turns the state of a job and its running attempts into a report.Job. It is
// pure. The embedded engine and the masters share it. This package is not an API.
package view

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"fletch/fault"
	"fletch/internal/base/diag/warning"
	"fletch/internal/base/plan"
	"fletch/internal/driver/render"
	"fletch/master/state"
	"fletch/report"
)

// Attempt is a running attempt.
type Attempt struct {
	Name        string // empty in one process
	Stage, Task int
	Worker      string    // empty in one process
	Ordered     time.Time // or when a new leader has heard of it
	Rows, Bytes int64     // read so far
	FileBytes   int64     // read so far, before decompression; zero if Bytes says the same
	Calls       plan.CallCounts
	Counted     state.Counted
}

// Job describes a job at one moment. It leaves out the counters of a job that has not ended, because they take a look at
// each task: see Counters.
func Job(j *state.Job, running []Attempt, now time.Time) report.Job {
	out := report.Job{ID: j.ID, Name: j.Name(), State: report.State(j.Shown().String()), Seconds: between(j.Submitted, j.Finished, now)}
	executed := j.Executed()
	graph := plan.Reordered(j.Graph, executed)
	input := make(map[int]int64) // by source, which several stages may read
	for _, s := range j.Stages {
		if !s.Reuse.Unneeded {
			input[s.Root] = max(input[s.Root], s.InputBytes)
		}
		unused := s.Loop != 0 && s.FirstAttempt > 0 && s.Len() == 0 // so far; each round decides anew
		if !s.Skipped && !unused || s.EarlierTasks > 0 {
			out.Stages = append(out.Stages, stage(j, graph, s, running, now))
			out.FailedRecords += j.FailedRecords(s.ID)
			out.Lost.Add(j.Lost(s.ID))
		}
	}
	if run := j.Graph.Run; run != nil && !run.Finishes {
		out.RunID, out.Repair = run.ID, string(j.Graph.Repair())
	}
	out.Priority = j.Settings.Priority
	out.CPUSeconds, out.PeakMemoryBytes = j.Usage.CPU.Seconds(), j.Usage.PeakBytes
	nameInputs(&out, graph, executed)
	out.Loops = loops(j, &out)
	if !j.Unlisted {
		out.Notes = append(plan.ListingNotes(j.Graph), j.Notes...)
	}
	if c := j.Graph.Checkpoints; j.Graph.Resumable() && (j.Status != state.Succeeded || c.Keep) {
		out.Checkpoints = c.Dir
	}
	for source, bytes := range input {
		out.InputBytes += bytes
		if in := j.Graph.Nodes[source].Source; in != nil && in.Found != nil {
			out.InputFiles += in.Found.Files
			out.LeftOut += in.Found.LeftOut
			out.LeftOutExample = max(out.LeftOutExample, in.Found.Example) // the largest, so that the example is the same each time
		}
	}
	if j.Status.Ended() {
		out.Counters = j.Counters()
	}
	if j.Status == state.Succeeded {
		AddTallies(&out, j)
		addOutputs(&out, j)
	}
	if run := j.Graph.Run; run != nil && run.Progress != nil {
		out.Warnings = slices.Concat(run.Progress.Warnings, out.Warnings)
		out.EarlierOutputs = earlierOutputs(j.Graph, run.Progress.Earlier)
	}
	if err := j.Err(); err != nil {
		out.Error = err.Error()
		out.Stopped = fault.IsStop(err)
	}
	for _, e := range j.Events {
		out.Events = append(out.Events, report.Event{Time: e.At, Text: e.Text})
	}
	return out
}

// loops describes the loops that have stages in a report.
func loops(j *state.Job, r *report.Job) (out []report.Loop) {
	for _, l := range j.Loops {
		loop := report.Loop{Name: l.Name, Rounds: l.Current.Round, MaxRounds: l.Rounds, Ended: j.Ended(l)}
		if loop.Ended {
			loop.Rounds, loop.Converged = loop.Rounds+1, l.Converged
		}
		for i := range r.Stages {
			if id := r.Stages[i].ID; j.Stages[id].Loop == l.Head {
				loop.Stages = append(loop.Stages, id)
			}
		}
		if len(loop.Stages) > 0 {
			out = append(out, loop)
		}
	}
	return out
}

// Done returns the finished share of a job: the mean of its stages, or the answered share of its requests if it makes calls.
func Done(j *report.Job) float64 {
	if j.State == report.Succeeded {
		return 1
	}
	if share, ok := render.CallShare(j); ok {
		return share
	}
	done := 0.0
	for i := range j.Stages {
		share := cmp.Or(min(j.Stages[i].Progress, 0.99), float64(j.Stages[i].Completed)/float64(max(j.Stages[i].Tasks, 1)))
		for _, l := range j.Loops {
			if !l.Ended && slices.Contains(l.Stages, j.Stages[i].ID) {
				share = float64(l.Rounds) / float64(max(l.MaxRounds, 1))
			}
		}
		done += share
	}
	return done / float64(max(len(j.Stages), 1))
}

// stage describes a stage. g is the job's graph as it runs.
func stage(j *state.Job, g *plan.Graph, s *state.Stage, running []Attempt, now time.Time) report.Stage {
	out := report.Stage{
		ID: s.ID, Name: name(g, &s.Stage), Tasks: s.EarlierTasks + s.Len(), Completed: s.EarlierTasks + s.Committed,
		Attempts: s.EarlierTasks + s.Committed + s.Failed, Seconds: s.EarlierTime.Seconds(), Metrics: s.Metrics, ExpectedBytes: s.InputBytes, Skew: s.Skew,
		FailedRecords: j.FailedRecords(s.ID), Progress: progress(j, s, running), Needs: s.Policy.Needs.String(),
	}
	if s.MakesCalls(j.Graph) {
		// Skew means many equal requests here, which share one call.
		out.Concurrency, out.Skew = j.Graph.Nodes[s.Root].Calls.Concurrency, nil
	}
	for _, a := range running {
		if a.Stage == s.ID && (out.Concurrency == 0 || !committed(j, s, a.Task)) {
			out.Running++
			out.Attempts++
			out.Metrics.RowsIn += a.Rows
			out.Metrics.BytesIn += a.Bytes
			out.Metrics.Calls.Add(a.Calls)
		}
	}
	if !s.Started.IsZero() {
		out.Seconds += between(s.Started, cmp.Or(s.Finished, j.Finished), now) // a failed or cancelled job leaves stages unfinished
	}
	return out
}

// committed reports whether a task has a winner. The leader lists the winner as running for a moment longer, and its calls must not count twice.
func committed(j *state.Job, s *state.Stage, task int) bool {
	return !j.Status.Ended() && task < s.Len() && s.Task(task).Committed
}

// between returns how long something has taken. A zero end means that it is not finished.
func between(start, end, now time.Time) float64 {
	if end.IsZero() {
		end = now
	}
	return max(end.Sub(start).Seconds(), 0)
}

// name returns the stage's operators in the order of the data. It names a call of a library once.
func name(g *plan.Graph, s *plan.Stage) string {
	var names []string
	previous := ""
	for _, id := range s.Nodes {
		n := &g.Nodes[id]
		sameCall := n.Library != "" && n.String() == previous
		if n.Role != plan.RoleBookkeeping && !sameCall {
			names = append(names, n.Name())
			previous = n.String()
		}
	}
	if s.Seals {
		return "Checkpoint.seal"
	}
	return strings.Join(names, " → ")
}

// addOutputs adds what a successful job has published: what it has written itself, and what an earlier try has staged.
func addOutputs(out *report.Job, j *state.Job) {
	written := j.Outputs()
	var staged []plan.StagedTotals
	if run := j.Graph.Run; run != nil && run.Progress != nil {
		staged = run.Progress.Staged
	}
	for id := range j.Graph.Nodes {
		n := &j.Graph.Nodes[id]
		if n.Sink == nil {
			continue
		}
		if i := slices.IndexFunc(staged, func(t plan.StagedTotals) bool { return t.Sink == id }); i >= 0 {
			t := staged[i]
			out.Outputs = append(out.Outputs, report.Output{Path: n.Sink.Path, Parts: t.Parts, Rows: t.Rows, Bytes: t.Bytes})
			// Not a sum: a job that computes other outputs again quarantines the same records again.
			out.FailedRecords = max(out.FailedRecords, t.Quarantined)
		} else if i := slices.IndexFunc(written, func(o state.Output) bool { return o.Sink == id }); i >= 0 {
			o := written[i]
			out.Outputs = append(out.Outputs, report.Output{Path: n.Sink.Path, Parts: o.Parts, Rows: o.Rows, Bytes: o.Bytes})
		}
		if out.Quarantine == "" && out.FailedRecords > 0 && n.WritesFiles() {
			out.Quarantine = n.Sink.Quarantine()
		}
	}
}

// earlierOutputs describes what earlier tries have published, in the order of the sinks.
func earlierOutputs(g *plan.Graph, totals []plan.StagedTotals) (out []report.EarlierOutput) {
	for _, n := range g.Sinks() {
		if i := slices.IndexFunc(totals, func(t plan.StagedTotals) bool { return t.Sink == n.ID }); i >= 0 {
			t := totals[i]
			out = append(out, report.EarlierOutput{
				Path: n.Sink.Path, Parts: t.Parts, Rows: t.Rows, Quarantined: t.Quarantined,
			})
		}
	}
	return out
}

// Counters returns the user's counters, including those of running attempts.
func Counters(j *state.Job, running []Attempt) map[string]int64 {
	counted := make([]state.Counted, len(running))
	for i := range running {
		counted[i] = running[i].Counted
	}
	return j.Counters(counted...)
}

// AddTallies adds the warnings of the job's finished tasks, and the rows of their joins.
func AddTallies(out *report.Job, j *state.Job) {
	tallies := j.Tallies()
	out.Joins = describeJoins(j.Graph, j.Executed(), tallies)
	out.Warnings = warning.Shown(tallies, func(stage int) int {
		for i := range out.Stages {
			if out.Stages[i].ID == stage {
				return out.Stages[i].Tasks
			}
		}
		return 0
	})
}
