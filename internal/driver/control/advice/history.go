package advice

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"fletch/internal/base/plan"
	"fletch/internal/driver/control/journal"
	"fletch/master/state"
)

// History is what the advice needs of a journal. The zero value is ready for the first line. It is not safe for concurrent use.
type History struct {
	// MemoryBytes limits the memory for attempts. Later attempts are left out. The default, and the maximum, is 100 MB.
	MemoryBytes int64

	rest      []byte // an unfinished line
	operators map[int]journal.Operator
	consumers map[int]int          // by operator: how many others take its records
	keys      map[int]*journal.Key // by exchange
	rounds    map[int]int          // by loop: the current round, from zero
	stages    []*stage             // by ID
	incidents []incident
	end       *journal.End
	plans     []float64 // when stages were planned
	latest    float64   // the end of the last attempt
	attempts  int64
	partial   bool     // lines are missing, so a time without attempts proves nothing
	profiled  bool     // the job records a CPU profile
	previous  *attempt // of the line before, if that was one; stages and rounds don't count
}

const (
	maxMemoryBytes = 100e6
	attemptBytes   = 200 // with the references to it
)

type incident struct {
	state.Incident
	at float64
}

type stage struct {
	journal.Stage
	root     journal.Operator // its first one
	plan     journal.Planned  // the latest
	attempts []*attempt
	tasks    map[int]*attempt // of the latest plan: the last winner of each task
	calls    plan.CallCounts
	times    operatorTimes // of its successful attempts
	owed     int           // attempts that a rollback has undone, and that have not been repeated yet
}

func (s *stage) unfinished() bool { return !s.plan.Skipped && len(s.tasks) < max(s.plan.Tasks, 1) }

type attempt struct {
	task, round                                       int
	worker, outcome                                   string
	start, time, wait, paused, spill, work            float64
	rowsIn, bytesIn, rowsOut, shuffled, spilled, peak int64

	busiest int32 // the node that took most of its time; -1 if there is none

	failure   string // the first line of its error
	undone    bool   // it had won, and its output was lost
	repeats   bool   // it does the work of an undone attempt
	lostInput bool   // it has failed because the output of others was lost
}

func (a *attempt) began() float64 { return a.start + a.wait }

func (a *attempt) end() float64 { return a.start + a.time }

// busy returns how long the attempt took, without its waits for a process, memory, a core and other tasks.
func (a *attempt) busy() float64 { return a.time - a.wait - a.paused }

// counts reports whether the attempt's result is used.
func (a *attempt) counts() bool { return a != nil && a.outcome == journal.OK && !a.undone }

// Write takes the next bytes of the journal. It never fails: damaged lines are left out.
func (h *History) Write(p []byte) (int, error) {
	for portion := range bytes.Lines(p) {
		text, whole := bytes.CutSuffix(portion, []byte("\n"))
		if len(h.rest)+len(text) <= journal.MaxLine {
			h.rest = append(h.rest, text...)
		}
		if whole && len(h.rest) > 0 {
			h.parse(h.rest)
			h.rest = h.rest[:0]
		}
	}
	return len(p), nil
}

func (h *History) parse(text []byte) {
	if text[0] == '[' && h.attempts*attemptBytes >= min(cmp.Or(h.MemoryBytes, maxMemoryBytes), maxMemoryBytes) {
		h.partial, h.previous = true, nil
		return
	}
	line, err := journal.Parse(text)
	h.partial = h.partial || err != nil
	h.take(line)
}

func (h *History) take(line any) {
	previous := h.previous
	h.previous = nil
	switch l := line.(type) {
	case *journal.Begin:
		h.begin(l)
	case *journal.Planned:
		h.previous = previous
		h.planned(l)
	case *journal.Round:
		if h.previous = previous; h.rounds != nil {
			h.rounds[l.Loop] = l.Rounds
		}
	case *journal.Attempt:
		h.add(l)
	case *journal.Again:
		previous.excuse()
		h.undo(l)
	case *journal.Key:
		if h.keys != nil {
			h.keys[l.Exchange] = l
		}
	case *journal.Note:
		if l.Incident.Kind == state.LoopRolledBack {
			previous.excuse()
		}
		if l.Incident.Kind != "" {
			h.incidents = append(h.incidents, incident{l.Incident, float64(l.At)})
		}
	case *journal.Written:
		h.partial = h.partial || l.Partial
	case *journal.End:
		h.end = l
	}
}

func (h *History) begin(b *journal.Begin) {
	h.operators, h.keys, h.stages, h.partial = map[int]journal.Operator{}, map[int]*journal.Key{}, nil, h.partial || b.Partial
	h.profiled = b.Profiled
	h.rounds, h.consumers = map[int]int{}, map[int]int{}
	for i := range b.Operators {
		h.operators[b.Operators[i].ID] = b.Operators[i]
		for _, input := range b.Operators[i].Inputs {
			h.consumers[input]++
		}
	}
	for _, line := range b.Stages {
		s := &stage{Stage: line, tasks: map[int]*attempt{}}
		if len(s.Operators) > 0 {
			s.root = h.operators[s.Operators[0]]
		}
		h.stages = append(h.stages, s)
	}
}

// stage returns a stage, or nil if the first line does not have it.
func (h *History) stage(id int) *stage {
	if id < 0 || id >= len(h.stages) {
		return nil
	}
	return h.stages[id]
}

func (h *History) planned(l *journal.Planned) {
	if s := h.stage(l.Stage); s != nil {
		s.plan, s.tasks = *l, map[int]*attempt{}
		if l.Tasks > 0 && !h.partial {
			h.plans = append(h.plans, float64(l.At))
		}
	}
}

func (h *History) add(line *journal.Attempt) {
	s := h.stage(line.Stage)
	if h.attempts++; s == nil {
		h.partial = true
		return
	}
	round := h.rounds[s.Loop]
	if s.Loop != 0 && line.Outcome == journal.OK && len(s.tasks) == 0 && !h.partial {
		s.undoFrom(round)
	}
	a := s.attemptOf(line)
	a.round = round
	s.attempts, h.previous, h.latest = append(s.attempts, a), a, max(h.latest, a.end())
	if a.outcome == journal.OK {
		s.tasks[a.task], s.owed = a, max(s.owed-1, 0)
		s.times.add(s, line, a.busy())
	}
	switch a.outcome {
	case journal.OK, journal.Unfinished:
		s.calls.Add(line.Calls)
	case journal.Failed:
		a.failure, _, _ = strings.Cut(line.Error, "\n")
	}
}

func (s *stage) attemptOf(l *journal.Attempt) *attempt {
	before := s.tasks[l.Task]
	a := &attempt{
		task: l.Task, worker: l.Worker, outcome: l.Outcome, repeats: s.owed > 0 || before != nil && before.undone,
		start: float64(l.Start), time: float64(max(l.Time, 0)), wait: float64(max(min(l.Wait, l.Time), 0)), spill: float64(l.Spill),
		rowsIn: l.RowsIn, bytesIn: l.BytesIn, rowsOut: l.RowsOut, shuffled: l.ShuffledBytes, spilled: l.SpilledBytes, peak: l.PeakBytes,
	}
	a.paused = min(float64(max(l.Paused, 0)), a.busy())
	a.busiest = -1
	for _, node := range s.Operators {
		if float64(l.OperatorTimes[node]) > slowWorkShare*a.busy() {
			a.busiest = int32(node) //nolint:gosec // it is only looked up
		}
	}
	a.work = min(max(a.busy()-float64(l.Read)-a.spill-float64(l.Write), 0), a.busy())
	return a
}

// undoFrom is called before the first winner of a round is added. If that round or later ones have winners already, the loop has gone back.
func (s *stage) undoFrom(round int) {
	for _, a := range slices.Backward(s.attempts) {
		if !a.counts() {
			continue
		}
		if a.round < round {
			return
		}
		a.undone = true
		s.owed++
	}
}

// excuse is called on the attempt, if any, whose line precedes a loss. If it has failed, it is the reader that noticed the loss.
func (a *attempt) excuse() {
	if a != nil && a.outcome == journal.Failed {
		a.lostInput = true
	}
}

// undo marks the attempts whose output was lost.
func (h *History) undo(lost *journal.Again) {
	if s := h.stage(lost.Stage); s != nil {
		for _, task := range lost.Tasks {
			if a := s.tasks[task]; a.counts() {
				a.undone = true
			}
		}
	}
}
