package ledger

import (
	"encoding/binary"
	"maps"
	"slices"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/plan"
)

// The index has each file with the salt of the run that consumed it. A run accepts its own salt, and those that are
// equivalent to it: because the user has said so with --adopt, or because the arguments differ only in ignored flags.
// Files of entries without flags have the salt zero.

// Salt returns that of the run's arguments.
func (r Run) Salt() consumed.Salt {
	if r.Flags == nil {
		return 0
	}
	digest := r.Flags.Digest()
	return consumed.Salt(binary.BigEndian.Uint32(digest[:]))
}

// Arguments are those of an earlier run.
type Arguments struct {
	Args  string        `json:"args,omitempty"`
	Flags plan.Flags    `json:"flags,omitzero"` // nil if they are unknown
	Salt  consumed.Salt `json:"salt,omitempty"`
}

// Arguments returns those of the entry's run.
func (e *Entry) Arguments() Arguments { return Arguments{Args: e.Args, Flags: e.Flags, Salt: e.Salt()} }

// Changed returns the flags in which a run differs, if these are known.
func (a Arguments) Changed(r Run) []string {
	if a.Flags == nil {
		return nil
	}
	return r.Flags.ChangedSince(a.Flags)
}

// areThoseOf reports whether the arguments are known to select the same rows as those of a run.
func (a Arguments) areThoseOf(r Run) bool {
	return a.Args != "" && a.Args == r.Args || a.Flags != nil && len(a.Changed(r)) == 0
}

// Equivalence has the salts that a run of a job accepts.
type Equivalence struct {
	run     Run
	salts   map[consumed.Salt]bool
	classes [][]consumed.Salt // as the job has stored them
}

// equivalence returns that of a run, as a run of the given job.
func (l *Ledger) equivalence(r Run, job string) *Equivalence {
	j := l.head.Jobs[job]
	e := &Equivalence{run: r, salts: map[consumed.Salt]bool{}, classes: j.Equivalent}
	e.Accept(Arguments{Salt: r.Salt()})
	if j.since() > 0 {
		e.Includes(j.Arguments)
	} else if l.head.Unnamed > 0 { // no entry has arguments to compare
		e.Accept(Arguments{})
	}
	return e
}

// Includes reports whether some arguments are equivalent to the run's. If so, it accepts their salt.
func (e *Equivalence) Includes(a Arguments) bool {
	if a.areThoseOf(e.run) {
		e.Accept(a)
	}
	return e.salts[a.Salt]
}

// Accept makes some arguments equivalent to the run's.
func (e *Equivalence) Accept(a Arguments) {
	if e.salts[a.Salt] {
		return
	}
	e.salts[a.Salt] = true
	for _, class := range e.classes {
		if slices.Contains(class, a.Salt) {
			for _, s := range class {
				e.salts[s] = true
			}
		}
	}
}

// Salts returns the value of Proposal.Accepts.
func (e *Equivalence) Salts() []consumed.Salt { return slices.Sorted(maps.Keys(e.salts)) }

// withClass returns disjoint classes of salts, of which one is the given one.
func withClass(classes [][]consumed.Salt, class []consumed.Salt) [][]consumed.Salt {
	if len(class) < 2 {
		return classes
	}
	overlaps := func(other []consumed.Salt) bool { return slices.Contains(class, other[0]) }
	return append(slices.DeleteFunc(slices.Clone(classes), overlaps), class)
}
