package ledger

import (
	"cmp"
	"context"
	"hash/crc32"
	"math"
	"slices"
	"strings"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/plan"
)

// Lacks returns the entries of a job in another output whose rows this one lacks, or has only from before a repair.
// key and otherKey are what Run.Outputs has for the two.
//
// Invariant: outputs that share an agreement had the same runs when it committed. So only later entries are
// compared, and none if it is the latest in both.
func (l *Ledger) Lacks(
	ctx context.Context, r Run, kind Kind, key string, other *Ledger, otherKey string,
) ([]*Entry, error) {
	own := l.head.Jobs[r.Job]
	its, hasRuns := other.head.Jobs[r.Job]
	if !hasRuns || own.Agreed != 0 && own.Agreed == its.Agreed {
		return nil, nil
	}
	history, err := l.History(ctx)
	if err != nil {
		return nil, err
	}
	theirs, err := other.History(ctx)
	if err != nil {
		return nil, err
	}
	c := comparison{ledger: l, other: other, run: r, key: key, otherKey: otherKey, entries: map[string][]*Entry{}, oldest: math.MaxInt64}
	c.kind, c.keys = kind, map[string]bool{}
	c.addKeys(r)
	for _, e := range history.Entries {
		c.add(history, e)
	}
	var lacked []*Entry
	present := theirs.Present()
	first := slices.IndexFunc(present, func(e *Entry) bool { return e.Job == r.Job })
	for i, e := range slices.Backward(present) {
		hasFormerName := i < first && e.Tracked && theirs.SharesPosition(e, r.Job)
		if e.Job != r.Job && !hasFormerName && !e.IsUntracked() {
			continue
		}
		same := c.same(e)
		if same != nil && e.Agreed && same.agreement() == e.agreement() && same.Repaired == e.Repaired {
			if slices.Contains(e.Outputs, key) {
				break
			}
		}
		if lacks, err := c.lacks(e); err != nil {
			return nil, err
		} else if lacks {
			lacked = append(lacked, e)
		}
	}
	return lacked, nil
}

// agreement identifies a run together with the outputs that it has found to agree, which may differ between its tries.
// It is zero without Agreed.
func (e *Entry) agreement() int64 {
	if !e.Agreed {
		return 0
	}
	return e.Submitted + int64(crc32.ChecksumIEEE([]byte(strings.Join(e.Outputs, ""))))
}

// comparison looks for the runs of a job in one output.
type comparison struct {
	ledger, other *Ledger
	run           Run
	kind          Kind // of the run
	key, otherKey string
	entries       map[string][]*Entry // by the ID of their run, the latest last
	oldest        int64               // the time of the first run whose rows the output has
	keys          map[string]bool     // the run's outputs, and those of the entries, which include former addresses
	latest        int64               // the time of the job's latest run
	agreed        int64               // the time of the latest that was tracked, and has Entry.Agreed
	hasMoved      bool                // since the job's latest entry, so the output may have had any address in between
	replaced      int64               // the time of the latest run that has replaced all rows
}

func (c *comparison) add(h *History, e *Entry) {
	if h.fates[e] == Undone {
		return
	}
	if e.Replaces && !e.compacts() {
		c.replaced = max(e.Submitted, e.Repaired)
	}
	if e.Job == c.run.Job {
		c.entries[e.ID()] = append(c.entries[e.ID()], e)
		c.latest = max(c.latest, e.Submitted)
		c.addKeys(e.Run)
		c.hasMoved = len(e.Outputs) > 0 && !slices.Contains(e.Outputs, c.key)
	}
	if e.Job == c.run.Job && e.Tracked && e.Agreed {
		c.agreed = max(c.agreed, e.Submitted)
	}
	if e.Job == c.run.Job && h.Has(e) {
		c.oldest = min(c.oldest, e.Submitted)
	}
}

// same returns the output's latest entry of a run of the job, or else of one with that name, or nil.
func (c *comparison) same(e *Entry) (named *Entry) {
	for _, own := range slices.Backward(c.entries[e.ID()]) {
		if own.Job == e.Job && own.Submitted == e.Submitted {
			return own
		} else if own.Job == e.Job {
			named = cmp.Or(named, own)
		}
	}
	return named
}

func (c *comparison) lacks(e *Entry) (bool, error) {
	same := c.same(e)
	_, isSkipped := c.ledger.head.Jobs[e.Job].Skips[e.ID()]
	switch {
	case max(e.Submitted, e.Repaired) < c.replaced, c.isForOthers(e):
		return false, nil
	case same != nil && same.Submitted != e.Submitted && same.Repaired == e.Repaired && same.Tracked:
		return c.lacksInput(e) // separate commands have used the name
	case same != nil:
		return same.Repaired < e.Repaired, nil
	case isSkipped, e.Repair == plan.Rebuild && e.Job == c.run.Job && c.oldest < e.Submitted:
		return true, nil
	case e.IsUntracked() && (e.Name == "" || e.Job != c.run.Job):
		return c.lacksAdopted(e)
	case e.Kind == Full:
		return e.Name != "" && !c.ledger.Manifest.HasLabel(e.Label()), nil
	}
	return c.lacksInput(e)
}

// isForOthers reports whether a named load was neither for this output, nor would have been if the job had had it.
// Commands that each have an output of their own, such as one for each customer, owe each other nothing.
func (c *comparison) isForOthers(e *Entry) bool {
	if e.Kind != Full || e.Name == "" || e.Job != c.run.Job || slices.Contains(e.Outputs, c.key) {
		return false
	}
	hasOwnOutput := slices.ContainsFunc(e.Outputs, func(key string) bool { return !c.keys[key] })
	hasMovedAndGained := !slices.Contains(e.Outputs, c.otherKey) && len(e.Outputs) < len(c.run.Outputs)
	beginsPosition := e.Tracked && (c.kind == Incremental || c.other.head.Jobs[e.Job].Advanced > e.Number)
	mayHaveBeenThere := c.hasMoved && len(c.entries[e.ID()]) == 0 && e.Name != c.run.Name
	return hasOwnOutput && !hasMovedAndGained && !beginsPosition && !mayHaveBeenThere
}

func (c *comparison) addKeys(r Run) {
	for _, key := range r.Outputs {
		c.keys[key] = true
	}
}

// lacksInput reports whether no run has given the output what a tracked one has read.
func (c *comparison) lacksInput(e *Entry) (bool, error) {
	isBehind := func(a plan.Advance) bool {
		return a.From != a.To && c.ledger.Manifest.Positions[a.Source] != c.other.Manifest.Positions[a.Source]
	}
	if slices.ContainsFunc(e.Advances, isBehind) && e.Submitted > c.latest {
		return true, nil
	}
	p, err := c.ledger.Position(c.run, c.ledger.equivalence(c.run, e.Job))
	if err != nil {
		return false, err
	}
	read := slices.DeleteFunc(slices.Clone(e.Inputs), func(in Input) bool { return in.Use != Consumed || in.Size == 0 })
	answers, err := find(p.Index, read, Input.Entry)
	lacksVersion := func(a consumed.Query) bool { return !a.Same && (!a.Found() || a.Salt() != e.Salt()) }
	return slices.ContainsFunc(answers, lacksVersion), err
}

// lacksAdopted reports whether the job has adopted files of a load only in the other output. A tracked run answers
// for all files of the job's earlier loads, whatever their names are by then.
func (c *comparison) lacksAdopted(load *Entry) (bool, error) {
	var has [2][]bool
	for i, l := range []*Ledger{c.ledger, c.other} {
		p, err := l.Position(c.run, l.equivalence(c.run, c.run.Job))
		if err == nil {
			has[i], err = p.Has(load.Inputs)
		}
		if err != nil {
			return false, err
		}
	}
	isPassed := load.Job == c.run.Job && load.Number < c.other.head.Jobs[load.Job].Checked && c.agreed < load.Submitted
	for i, in := range load.Inputs {
		if in.Size > 0 && (isPassed || has[1][i]) && !has[0][i] {
			return true, nil
		}
	}
	return false, nil
}
