package exec

import (
	"errors"
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/plan"
)

// Damage is a reader's error for a file that is truncated or corrupt.
type Damage struct {
	File string
	// Offset is where the records end that can be trusted; in a compressed file, in the text. Stored is the same place in the file, or zero
	// if that is unknown.
	Offset, Stored int64
	// AllRanges says that no other task gets records from the file either, as when its footer is missing.
	AllRanges bool
	Err       error
}

func (d *Damage) Error() string { return d.Err.Error() }

func (d *Damage) Unwrap() error { return d.Err }

// DamageOf returns the Damage in err, or nil.
func DamageOf(err error) *Damage {
	d, _ := errors.AsType[*Damage](err)
	return d
}

// Drain reads the batches that a run would get from the source of op, and drops them. It returns the error that ends them, which may be io.EOF.
func (op *Operator) Drain(t *Task, src Source) error {
	t.source = src
	t.restrict(op.Out, Stream{})
	for {
		rec, err := src.Next()
		if err != nil || rec == nil {
			return err
		}
		rec.Release()
		t.Advance()
	}
}

// OpenAroundDamage is Open for a split whose files may have a DamagedAt.
func (op *Operator) OpenAroundDamage(t *Task, split plan.Split) (Source, error) {
	if !slices.ContainsFunc(split.Files, isDamaged) {
		return op.Open(t, split)
	}
	s := &salvage{task: t, op: op, rest: split}
	return s, s.open()
}

func isDamaged(f plan.FileRange) bool { return f.DamagedAt > 0 }

// salvage is a source that continues after damage. A reader ends with its first error, so the files after each damaged one get a new reader.
// It passes on the optional methods of a source.
type salvage struct {
	Source  // nil after a failure to open or close one
	task    *Task
	op      *Operator
	rest    plan.Split     // the files after those of Source
	damaged plan.FileRange // the last file of Source, if it is damaged
	wanted  *Pushdown
	bytes   int64 // that earlier readers have read
}

func (s *salvage) open() error {
	own := s.rest
	s.damaged = plan.FileRange{}
	if i := slices.IndexFunc(own.Files, isDamaged); i >= 0 {
		own.Files, s.damaged = own.Files[:i+1], own.Files[i]
	}
	s.rest.Files = s.rest.Files[len(own.Files):]
	src, err := s.op.Open(s.task, own)
	if err != nil {
		return err
	}
	if s.Source = src; s.wanted != nil {
		s.Restrict(*s.wanted)
	}
	return nil
}

func (s *salvage) Restrict(p Pushdown) {
	s.wanted = &p
	if src, ok := s.Source.(Restricted); ok {
		src.Restrict(p)
	}
}

func (s *salvage) Next() (arrow.Record, error) {
	for {
		rec, err := s.Source.Next()
		if d := DamageOf(err); d != nil && d.File == s.damaged.Path && d.Offset >= s.damaged.DamagedAt { // the quarantine does not list earlier damage
			err = io.EOF
		}
		if err != io.EOF || len(s.rest.Files) == 0 { //nolint:errorlint // see Vectors
			return rec, err
		}
		if err = s.Close(); err == nil {
			err = s.open()
		}
		if err != nil {
			return nil, err
		}
	}
}

func (s *salvage) BytesRead() int64 {
	if src, ok := s.Source.(Measured); ok {
		return s.bytes + src.BytesRead()
	}
	return s.bytes
}

func (s *salvage) Place(row int) (file string, offset int64) {
	if src, ok := s.Source.(Placed); ok {
		return src.Place(row)
	}
	return "", 0
}

func (s *salvage) Print(rec arrow.Record, to io.Writer) { Print(s.Source, rec, to) }

func (s *salvage) Close() error {
	src := s.Source
	if src == nil {
		return nil
	}
	s.bytes = s.BytesRead()
	s.Source = nil
	return src.Close()
}
