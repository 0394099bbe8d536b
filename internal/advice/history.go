package advice

import (
	"bytes"
	"strings"

	"fletch/engine/plan"
	"fletch/master/journal"
)

// History is what the advice needs of a journal. The zero value is ready for the first line. It is not safe for concurrent use.
type History struct {
	rest      []byte // an unfinished line
	operators map[int]journal.Operator
	keys      map[int]*journal.Key // by exchange
	stages    []*stage             // by ID
	notes     []*journal.Note
	end       *journal.End
	started   float64 // when the first stage was planned; zero before
	latest    float64 // the end of the last attempt
	attempts  int
	partial   bool     // lines are missing, so a time without attempts proves nothing
	previous  *attempt // of the line before, if that was one
}

// maxAttempts limits the memory of a History to about 100 MB. Later attempts are left out.
const maxAttempts = 500_000

type stage struct {
	journal.Stage
	root     journal.Operator // its first one
	plan     journal.Planned  // the latest
	attempts []*attempt
	tasks    map[int]*attempt // of the latest plan: the last winner of each task
	calls    plan.CallCounts
}

type attempt struct {
	task                                              int
	worker, outcome                                   string
	start, time, wait, spill                          float64
	rowsIn, bytesIn, rowsOut, shuffled, spilled, peak int64

	failure   string // the first line of its error
	undone    bool   // it had won, and its output was lost
	repeats   bool   // it does the work of an undone attempt
	lostInput bool   // it has failed because the output of others was lost
}

func (a *attempt) end() float64 { return a.start + a.time }

// busy returns how long the attempt took once it had a process, memory and a core.
func (a *attempt) busy() float64 { return a.time - a.wait }

// counts reports whether the attempt's result is used.
func (a *attempt) counts() bool { return a != nil && a.outcome == journal.OK && !a.undone }

// Write takes the next bytes of the journal. It never fails: damaged lines are left out.
func (h *History) Write(p []byte) (int, error) {
	for piece := range bytes.Lines(p) {
		text, whole := bytes.CutSuffix(piece, []byte("\n"))
		if len(h.rest)+len(text) <= journal.MaxLine {
			h.rest = append(h.rest, text...)
		}
		if whole && len(h.rest) > 0 {
			line, err := journal.Parse(h.rest)
			h.rest, h.partial = h.rest[:0], h.partial || err != nil
			h.take(line)
		}
	}
	return len(p), nil
}

func (h *History) take(line any) {
	previous := h.previous
	h.previous = nil
	switch l := line.(type) {
	case *journal.Begin:
		h.begin(l)
	case *journal.Planned:
		if s := h.stage(l.Stage); s != nil {
			s.plan, s.tasks = *l, map[int]*attempt{}
			if l.Tasks > 0 && h.started == 0 {
				h.started = float64(max(l.At, 1))
			}
		}
	case *journal.Attempt:
		h.add(l)
	case *journal.Again:
		h.undo(l, previous)
	case *journal.Key:
		if h.keys != nil {
			h.keys[l.Exchange] = l
		}
	case *journal.Note:
		if !strings.HasPrefix(l.Text, "an attempt ") { // there may be very many, and the attempts say the same
			h.notes = append(h.notes, l)
		}
	case *journal.Written:
		h.partial = h.partial || l.Partial
	case *journal.End:
		h.end = l
	}
}

func (h *History) begin(b *journal.Begin) {
	h.operators, h.keys, h.stages, h.partial = map[int]journal.Operator{}, map[int]*journal.Key{}, nil, h.partial || b.Partial
	for i := range b.Operators {
		h.operators[b.Operators[i].ID] = b.Operators[i]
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

func (h *History) add(line *journal.Attempt) {
	s := h.stage(line.Stage)
	if h.attempts++; s == nil || h.attempts > maxAttempts {
		h.partial = true
		return
	}
	a := s.attemptOf(line)
	s.attempts, h.previous, h.latest = append(s.attempts, a), a, max(h.latest, a.end())
	if a.outcome == journal.OK {
		s.tasks[a.task] = a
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
	return &attempt{
		task: l.Task, worker: l.Worker, outcome: l.Outcome, repeats: before != nil && before.undone,
		start: float64(l.Start), time: float64(max(l.Time, 0)), wait: float64(l.Wait), spill: float64(l.Spill),
		rowsIn: l.RowsIn, bytesIn: l.BytesIn, rowsOut: l.RowsOut, shuffled: l.ShuffledBytes, spilled: l.SpilledBytes, peak: l.PeakBytes,
	}
}

// undo marks the attempts whose output was lost. If a reader has noticed the loss, its failure is the previous line.
func (h *History) undo(lost *journal.Again, previous *attempt) {
	if previous != nil && previous.outcome == journal.Failed {
		previous.lostInput = true
	}
	if s := h.stage(lost.Stage); s != nil {
		for _, task := range lost.Tasks {
			if a := s.tasks[task]; a.counts() {
				a.undone = true
			}
		}
	}
}
