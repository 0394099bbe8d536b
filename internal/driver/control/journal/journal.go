// Package journal records what happens to a job: its operators, how its stages were planned, how each attempt ended and what it did meanwhile, and
// how the job ended. A journal is an append-only sequence of JSON lines, so a reader can resume where it stopped. It follows from the commands of package
// state alone. So every master has the same journals without asking another one, and a job in one process has one, too. The package is pure.
//
// The page shows jobs from their journals. Format: docs/format/journal.md. This package is not an API.
package journal

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/driver/control/view"
	"fletch/internal/driver/render"
	"fletch/master/state"
	"fletch/report"
)

// Format is the version of the format.
const Format = 1

// Writer writes the journal of one job, from its beginning or from any later moment.
type Writer struct {
	// Describe describes the job when it has ended. Default: view.Job.
	Describe func(*state.Job, time.Time) report.Job
	// Continues says that the journal has its first line already.
	Continues bool
	// Args are the arguments of a job in one process, whose state has none.
	Args []string

	job       string
	submitted time.Time
	frequent  map[int]*tally // by exchange
}

// NewWriter returns a writer for the journal of the job with an ID.
func NewWriter(job string) *Writer {
	describe := func(j *state.Job, now time.Time) report.Job { return view.Job(j, nil, now) }
	return &Writer{job: job, Describe: describe, frequent: map[int]*tally{}}
}

// Append appends the lines about a command to dst. changes are what the command did to the job, in order; none if it was refused, for the reason err.
func (w *Writer) Append(dst []byte, c state.Command, changes []state.Change, err error) []byte {
	for _, change := range changes {
		w.submitted = change.After.Submitted
		if listed := change.Before != nil && change.Before.Unlisted && !change.After.Unlisted; change.Before == nil || !w.Continues || listed {
			dst = w.begin(dst, change.After, change.Before != nil && !listed)
		}
	}
	if w.submitted.IsZero() {
		return dst // a refused report about a job whose journal was not begun here
	}
	dst = w.attempts(dst, c, len(changes) > 0, err)
	for _, change := range changes {
		if change.After.Status.Ended() && change.Before != nil {
			dst = w.unfinished(dst, c, change)
		}
		dst = w.changed(dst, change)
	}
	return dst
}

// Jobs returns the jobs whose journals a command belongs to, each with its changes.
func Jobs(c state.Command, changes []state.Change) map[string][]state.Change {
	jobs := map[string][]state.Change{}
	for _, change := range changes {
		jobs[change.After.ID] = append(jobs[change.After.ID], change)
	}
	also := func(job string) {
		if _, known := jobs[job]; !known {
			jobs[job] = nil
		}
	}
	switch c := c.(type) {
	case state.Commit:
		also(c.Attempt.Job)
	case state.Fail:
		also(c.Attempt.Job)
	case state.Lose:
		for _, o := range c.Running {
			also(o.Attempt.Job)
		}
	}
	return jobs
}

// changed appends the lines for a change between two snapshots of a job.
func (w *Writer) changed(dst []byte, c state.Change) []byte {
	for i, s := range c.After.Stages {
		before := &state.Stage{}
		if c.Before != nil && !c.Before.Unlisted {
			before = c.Before.Stages[i]
		}
		if s == before {
			continue
		}
		if s.FirstAttempt != before.FirstAttempt { // it has lost its tasks, and will be planned again
			before = &state.Stage{Failed: s.Failed, Skipped: before.Skipped && s.Loop == 0}
		}
		// A stage of a loop may be skipped in one round, and needed in another.
		if s.Len() != before.Len() || s.Skipped != before.Skipped && s.EarlierTasks == 0 {
			dst = line(dst, w.stage(c.After, s))
		}
		if s.Failed > before.Failed && before.Len() > 0 {
			dst = w.again(dst, c.After, s, before)
		}
		if s.Complete() && !before.Complete() {
			dst = w.keys(dst, c.After, s)
		}
	}
	for i, l := range c.After.Loops {
		is := roundOf(c.After, l)
		if c.Before != nil && !c.Before.Unlisted && is != roundOf(c.Before, c.Before.Loops[i]) {
			dst = line(dst, is)
		}
	}
	for _, e := range newEvents(c) {
		dst = line(dst, Note{"note", w.at(e.At), e.Text, e.Incident})
	}
	if c.After.Status.Ended() {
		end := End{Event: "end", At: w.at(c.After.Finished), Job: render.WithLists(w.Describe(c.After, c.After.Finished))}
		dst = line(dst, end)
	}
	return dst
}

// roundOf returns the line about how far a loop is.
func roundOf(j *state.Job, l *state.Loop) Round {
	r := Round{Event: "round", Loop: l.Head, Rounds: l.Current.Round, Ended: j.Ended(l)}
	if r.Ended {
		r.Rounds, r.Converged = r.Rounds+1, l.Converged
	}
	return r
}

// newEvents returns the events that a change has added. A job forgets its oldest events.
func newEvents(c state.Change) []state.Event {
	events := c.After.Events
	if c.Before == nil || len(c.Before.Events) == 0 {
		return events
	}
	last := c.Before.Events[len(c.Before.Events)-1]
	for i, e := range slices.Backward(events) {
		if e == last {
			return events[i+1:]
		}
	}
	return events
}

// at returns a time as the journal has it: in microseconds after the submission.
func (w *Writer) at(t time.Time) int64 { return max(t.Sub(w.submitted).Microseconds(), 0) }

// line appends a value as a line.
func line(dst []byte, value any) []byte { return append(appendJSON(dst, value), '\n') }

func appendJSON(dst []byte, value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err) // all values are plain
	}
	return append(dst, text...)
}

// The lines, except those of attempts.
type (
	// Begin is the first line.
	Begin struct {
		Event     string     `json:"event"` // job
		Format    int        `json:"format"`
		ID        string     `json:"id"`
		Name      string     `json:"name"`
		User      string     `json:"user,omitempty"`
		Args      []string   `json:"args,omitempty"` // without secrets
		Submitted time.Time  `json:"submitted"`
		Operators []Operator `json:"operators"`
		Stages    []Stage    `json:"stages"`
		Attempt   []string   `json:"attempt"` // the names of the values in the lines of attempts
		Partial   bool       `json:"partial,omitempty"`
		Profiled  bool       `json:"profiled,omitempty"` // it records a CPU profile
	}
	// Operator is an operator of the job's graph.
	Operator struct {
		ID      int    `json:"id"`
		Op      string `json:"op"`
		Library string `json:"library,omitempty"` // as in plan.Node
		Site    string `json:"site,omitempty"`
		Kind    string `json:"kind"`
		Inputs  []int  `json:"inputs,omitempty"`
		// Of sources and sinks:
		Reads  []string `json:"reads,omitempty"`
		Files  int      `json:"files,omitempty"`
		Bytes  int64    `json:"bytes,omitempty"`
		Writes string   `json:"writes,omitempty"`
		// Of exchanges:
		Combines    bool `json:"combines,omitempty"`
		Partitions  int  `json:"partitions,omitempty"`  // if the operator fixes their number
		Concurrency int  `json:"concurrency,omitempty"` // if its readers make calls
		MaxRounds   int  `json:"max_rounds,omitempty"`  // if it is the head of a loop
	}
	// Stage is a stage as the job was submitted.
	Stage struct {
		ID        int   `json:"id"`
		Operators []int `json:"operators"`
		Writes    []int `json:"writes"` // exchanges and sinks among them
		After     []int `json:"after,omitempty"`
		Loop      int   `json:"loop,omitempty"` // the operator that is its head
		// What its tasks need of a worker:
		Labels      []string `json:"labels,omitempty"`
		MemoryBytes int64    `json:"memory_bytes,omitempty"`
		// CutsFiles says that it writes or measures files of a size. Only the tasks in which a file begins have work.
		CutsFiles bool `json:"cuts_files,omitempty"`
	}
	// Planned says that a stage was planned or skipped.
	Planned struct {
		Event      string     `json:"event"` // stage
		At         int64      `json:"at"`
		Stage      int        `json:"stage"`
		Tasks      int        `json:"tasks"`
		Earlier    int        `json:"earlier,omitempty"`
		InputBytes int64      `json:"input_bytes,omitempty"`
		Skipped    bool       `json:"skipped,omitempty"`
		Skew       *plan.Skew `json:"skew,omitempty"`
		Whole      *whole     `json:"whole,omitempty"`
		Stripes    int        `json:"stripes,omitempty"` // the most tasks that share a partition
	}
	whole struct {
		File  string `json:"file"`
		Bytes int64  `json:"bytes"`
	}
	// Round says how far a loop is.
	Round struct {
		Event     string `json:"event"` // round
		Loop      int    `json:"loop"`
		Rounds    int    `json:"rounds"`
		Ended     bool   `json:"ended,omitempty"`
		Converged bool   `json:"converged,omitempty"`
	}
	// Again says that finished tasks must run again.
	Again struct {
		Event string `json:"event"` // again
		At    int64  `json:"at"`
		Stage int    `json:"stage"`
		Tasks []int  `json:"tasks"`
	}
	// Key is the most frequent key of an exchange.
	Key struct {
		Event    string  `json:"event"` // key
		Exchange int     `json:"exchange"`
		Key      string  `json:"key"`
		Share    float64 `json:"share"`
	}
	// Note is an event of the job.
	Note struct {
		Event    string         `json:"event"` // note
		At       int64          `json:"at"`
		Text     string         `json:"text"`
		Incident state.Incident `json:"incident,omitzero"`
	}
	// End is the last line about the job itself.
	End struct {
		Event string     `json:"event"` // end
		At    int64      `json:"at"`
		Job   report.Job `json:"job"`
	}
)

var kinds = [...]string{plan.Source: "source", plan.Narrow: "narrow", plan.Exchange: "exchange", plan.Sink: "sink", plan.Join: "join"}

// maxReads is how many patterns of a source are named.
const maxReads = 10

// begin appends the first line. partial says that earlier ones are missing.
func (w *Writer) begin(dst []byte, j *state.Job, partial bool) []byte {
	w.Continues = true
	b := Begin{Event: "job", Format: Format, ID: j.ID, Name: j.Name(), User: j.User, Submitted: j.Submitted, Stages: []Stage{}, Attempt: columns[:], Partial: partial}
	b.Profiled = j.Settings.Profile
	b.Args = shownArguments(slices.Concat(j.Args, w.Args))
	graph := plan.Reordered(j.Graph, j.Executed())
	for i := range graph.Nodes {
		n := &graph.Nodes[i]
		o := Operator{ID: n.ID, Op: n.Op, Library: n.Library, Site: n.Site, Kind: kinds[n.Kind], Inputs: n.Inputs}
		if in := n.Source; in != nil {
			o.Reads = in.Patterns[:min(len(in.Patterns), maxReads)]
			if in.Found != nil {
				o.Files, o.Bytes = in.Found.Files, in.Found.Bytes
			}
		}
		if n.Connector != nil && n.Source != nil {
			o.Reads = []string{n.Connector.Name}
		}
		if n.Sink != nil {
			o.Writes = n.Sink.Path
		}
		if x := n.Exchange; x != nil {
			o.Combines, o.Partitions = x.Combine, x.Partitions
		}
		if n.Calls != nil {
			o.Concurrency = n.Calls.Concurrency
		}
		if n.Loop != nil {
			o.MaxRounds = n.Loop.Rounds
		}
		b.Operators = append(b.Operators, o)
	}
	for _, s := range j.Stages {
		b.Stages = append(b.Stages, Stage{
			ID: s.ID, Operators: s.Nodes, Writes: s.Outputs, After: s.Parents, Loop: s.Loop,
			Labels: s.Policy.Needs.Labels, MemoryBytes: s.Policy.Needs.MemoryBytes,
			CutsFiles: j.Graph.Nodes[s.Root].Keeps() && slices.Contains(s.Sides, s.Root),
		})
	}
	return line(dst, b)
}

// stage returns the line about a stage that was planned or skipped.
func (w *Writer) stage(j *state.Job, s *state.Stage) Planned {
	at := cmp.Or(s.Started, j.Submitted)
	p := Planned{Event: "stage", At: w.at(at), Stage: s.ID, Tasks: s.Len(), Earlier: s.EarlierTasks, InputBytes: s.InputBytes, Skipped: s.Skipped, Skew: s.Skew}
	for t := range s.Tasks() {
		if t.Split == nil {
			p.Stripes = max(p.Stripes, plan.StripeOf(&t.Task).Of)
			continue
		}
		for i := range t.Split.Files {
			if f := &t.Split.Files[i]; f.Whole && (p.Whole == nil || f.Size > p.Whole.Bytes) {
				p.Whole = &whole{f.Path, f.Size}
			}
		}
	}
	return p
}

// maxAgain is how many tasks a line names.
const maxAgain = 10_000

// again appends a line with the finished tasks that must run again.
func (w *Writer) again(dst []byte, j *state.Job, s, before *state.Stage) []byte {
	a := Again{Event: "again", At: w.at(latest(j)), Stage: s.ID}
	for t := range s.Changed(before) {
		if before.Task(t.Index).Committed && !t.Committed && len(a.Tasks) < maxAgain {
			a.Tasks = append(a.Tasks, t.Index)
		}
	}
	if len(a.Tasks) == 0 {
		return dst
	}
	return line(dst, a)
}

// latest returns the time of the last event.
func latest(j *state.Job) time.Time {
	if len(j.Events) == 0 {
		return j.Submitted
	}
	return j.Events[len(j.Events)-1].At
}

// fenced reports whether a command came too late.
func fenced(err error) bool { return fault.ClassOf(err) == fault.Fenced }
