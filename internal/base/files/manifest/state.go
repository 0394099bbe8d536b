package manifest

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"fletch/fault"
	"fletch/internal/base/plan"
)

// State is what an output knows of the runs that have written it, besides their consumed files. Each list has its latest entry last.
type State struct {
	Runs      []string          `json:"runs,omitempty"`     // as in plan.Update
	Commits   []string          `json:"commits,omitempty"`  // likewise
	Replacer  string            `json:"replacer,omitempty"` // the latest of Runs with plan.Update.Replaces
	Roots     []plan.Root       `json:"roots,omitempty"`
	Positions map[string]string `json:"positions,omitempty"` // by source
	// OldRuns has hashes of the labels for which Runs has no room: see labels.go.
	OldRuns []byte `json:"old_runs,omitempty"`
}

// How many entries an output keeps.
const (
	maxRuns    = 1000
	maxCommits = 100
	maxRoots   = 100
)

// ErrDuplicate means that an output already has the records of a run, so the commit has changed nothing.
var ErrDuplicate = errors.New("another try of the run has published it")

// ErrConflict means that the position of an output is no longer the one from which a job has read.
var ErrConflict = errors.New("another job has changed the output")

// Has reports whether the commit with an update has happened. The update may be nil.
func (s State) Has(u *plan.Update) bool { return u != nil && slices.Contains(s.Commits, u.Commit) }

// ForgetsCommits reports whether Commits may lack earlier ones.
func (s State) ForgetsCommits() bool { return len(s.Commits) >= maxCommits }

// HasRun reports whether the run of an update has committed, or is superseded. The update may be nil.
func (s State) HasRun(u *plan.Update) bool {
	return u != nil && s.HasLabel(u.Run) && (!u.Repeats || s.Has(u))
}

// Next returns the state after a commit, whose update may be nil. Names of runs outlive the records that a commit replaces, but positions don't.
// The caller must make sure that the output still has the state s when it commits.
func (s State) Next(u *plan.Update, replace bool) (State, error) {
	if replace {
		s.Roots, s.Positions = nil, nil
	}
	if u == nil {
		return s, nil
	}
	if s.HasRun(u) {
		return s, fault.WithClass(fault.Permanent, ErrDuplicate)
	}
	s.AddLabels(append(slices.Clip(u.Supersedes), u.Run)...)
	s.Commits, s.Roots = extended(s.Commits, maxCommits, u.Commit), extended(s.Roots, maxRoots, u.Roots...)
	if u.Replaces && u.Run != "" {
		s.Replacer = u.Run
	}
	if len(u.Positions) > 0 {
		was := s.Positions
		s.Positions = map[string]string{}
		maps.Copy(s.Positions, was)
	}
	for _, a := range u.Positions {
		if s.Positions[a.Source] != a.From {
			return s, fault.WithClass(fault.Permanent, fmt.Errorf("%w since this one began to read %s, so this one has published nothing: "+
				"run it again to read what is still new", ErrConflict, a.Source))
		}
		if s.Positions[a.Source] = a.To; a.To == "" && a.From != "" {
			delete(s.Positions, a.Source)
			s.Roots = slices.DeleteFunc(s.Roots, func(r plan.Root) bool { return r.Path == plan.ConnectorRoot+a.Source })
		}
	}
	return s, nil
}

// Inherit returns the state of an output that is replaced by a copy of another one. It keeps its own names too.
func (s State) Inherit(original State) State {
	s.AddLabels(original.Runs...)
	s.addOldRuns(slices.Collect(slices.Chunk(original.OldRuns, oldRunBytes)))
	original.Runs, original.OldRuns = s.Runs, s.OldRuns
	original.Commits = extended(s.Commits, maxCommits, original.Commits...)
	return original
}

// extended returns a copy of a list that ends with the entries that are not zero, without repetitions, and with at most the given length.
func extended[T comparable](list []T, most int, entries ...T) []T {
	list = slices.Clone(list)
	var zero T
	for _, e := range entries {
		if e != zero {
			list = append(slices.DeleteFunc(list, func(old T) bool { return old == e }), e)
		}
	}
	return list[max(len(list)-most, 0):]
}
