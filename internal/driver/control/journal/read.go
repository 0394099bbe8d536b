package journal

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
)

// Record is the parsed journal of an ended job.
type Record struct {
	Begin    Begin
	Attempts []Attempt
	Spans    map[int]Span // by stage, also of the attempts that are left out
	End      End
}

// Span is when the first attempt of a stage began and the last one ended.
type Span struct{ From, To int64 }

// MaxLine is the longest line that is read. The first and the last line have a graph with many operators.
const MaxLine = 64 << 20

// Read reads a journal. If it has more than so many attempts, it leaves out the later ones.
func Read(from io.Reader, attempts int) (*Record, error) {
	r := &Record{Spans: map[int]Span{}}
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, MaxLine)
	for n := 1; lines.Scan(); n++ {
		if err := r.take(lines.Bytes(), attempts); err != nil {
			return nil, fmt.Errorf("read line %d of a journal: %w", n, err)
		}
	}
	if err := lines.Err(); err != nil {
		return nil, err
	}
	if r.Begin.ID == "" || r.End.Event == "" {
		return nil, errors.New("the journal is not complete")
	}
	return r, nil
}

func (r *Record) take(text []byte, attempts int) error {
	line, err := Parse(text)
	switch l := line.(type) {
	case *Attempt:
		s, known := r.Spans[l.Stage]
		if !known {
			s.From = l.Start
		}
		r.Spans[l.Stage] = Span{min(s.From, l.Start), max(s.To, l.Start+l.Time)}
		if len(r.Attempts) < attempts {
			r.Attempts = append(r.Attempts, *l)
		}
	case *Begin:
		r.Begin = *l
	case *End:
		r.End = *l
	case *Again:
		r.undo(l)
	}
	return err
}

// undo marks the attempts whose output was lost.
func (r *Record) undo(lost *Again) {
	for i := range slices.Backward(r.Attempts) {
		if a := &r.Attempts[i]; a.Stage == lost.Stage && a.Outcome == OK && slices.Contains(lost.Tasks, a.Task) {
			a.Undone = true
			lost.Tasks = slices.DeleteFunc(lost.Tasks, func(task int) bool { return task == a.Task }) // an earlier one is of another round
		}
	}
}
