package ledger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/plan"
)

// Position is what one job has consumed of files for an output.
type Position struct {
	Name  string         // see Entry
	Index *consumed.List // in the position's space; empty if the output has none
	// Extends says that the output has an index. If Damage is not nil, it has one that can't be used.
	Extends bool
	Damage  error
	IsNew   bool // the job has not written to the output yet

	ledger *Ledger
	job    string
	rivals []rival

	// Examine sets these.
	roots, formerRoots []string              // the directories that the job reads, and has read
	loaded             map[string]loadedFile // see matchLoads
	hasAllLoads        bool
}

// rival is the position of another job, which may be the same job under another name.
type rival struct{ job, position string }

func pair(a, b string) [2]string { return [...]string{min(a, b), max(a, b)} }

func (l *Ledger) areApart(a, b string) bool { return slices.Contains(l.head.Apart, pair(a, b)) }

// maxRivals bounds the lookups for each new file after a job's first run.
const maxRivals = 16

// Position returns that of a job. The first job of an output shares one with the jobs that have a root, but no entry.
func (l *Ledger) Position(job string) (*Position, error) {
	p := &Position{ledger: l, job: job}
	index, err := l.List()
	if errors.Is(err, consumed.ErrDamaged) {
		p.Damage = err
	} else if err != nil {
		return nil, fmt.Errorf("output %s: %w", l.Name, err)
	}
	p.Index, p.Extends = cmp.Or(index, new(consumed.List)), index != nil
	readers := l.readers()
	name, known := readers[job]
	if p.IsNew = !known; p.IsNew && len(readers) > 0 {
		name = job
	}
	settled := map[string]bool{name: true} // positions
	for other, its := range readers {
		settled[its] = settled[its] || l.areApart(job, other)
	}
	latestFirst := func(a, b string) int {
		return cmp.Or(cmp.Compare(l.head.Jobs[b].Advanced, l.head.Jobs[a].Advanced), cmp.Compare(a, b))
	}
	for _, other := range slices.SortedFunc(maps.Keys(readers), latestFirst) {
		if its := readers[other]; !settled[its] && (p.IsNew || len(p.rivals) < maxRivals) {
			p.rivals, settled[its] = append(p.rivals, rival{other, its}), true
		}
	}
	p.rename(name)
	return p, nil
}

// readers returns the names of the positions in files, by job.
func (l *Ledger) readers() map[string]string {
	readers := map[string]string{}
	for _, root := range l.Manifest.Roots {
		if isOfFiles(root) {
			readers[root.Job] = ""
		}
	}
	for name, j := range l.head.Jobs {
		if j.ReadsFiles {
			readers[name] = j.Position
		}
	}
	return readers
}

func (l *Ledger) addReader(p *Proposal) {
	h := &l.head
	for _, other := range p.Apart {
		if other != p.Job && !l.areApart(other, p.Job) {
			h.Apart = append(h.Apart, pair(other, p.Job))
		}
	}
	j := h.Jobs[p.Job]
	j.ReadsFiles, j.Position = true, p.Position
	h.Jobs[p.Job] = j
}

// lastRoots returns those of the job's last run, as far as the ledger shows.
func (p *Position) lastRoots() []string {
	return p.formerRoots[max(len(p.formerRoots)-len(p.roots), 0):]
}

func (p *Position) rename(name string) { p.Name, p.Index = name, p.Index.In(consumed.SpaceOf(name)) }

// Continue makes it the position of another job, which Evidence has named.
func (p *Position) Continue(job string) {
	p.rename(p.ledger.readers()[job])
	p.rivals, p.job, p.IsNew = nil, job, false
}

// Missed returns the job's latest entries in another output that were for this one too, with the files that this one
// lacks. That shows a restore from a backup, which takes the ledger back as well. key is as in Run.Outputs.
func (p *Position) Missed(ctx context.Context, key string, other *Position) (missed []*Entry, _ error) {
	if other.ledger.head.Jobs[p.job].Began == p.ledger.head.Jobs[p.job].Began {
		return nil, nil
	}
	var failed error
	var redone []string
	err := other.ledger.each(ctx, 0, func(e *Entry) bool {
		isRedo, isOwn := e.Repair == plan.Redo, slices.Contains(e.Outputs, key)
		if isOwn {
			redone = append(redone, e.Redoes...)
		}
		if slices.Contains(redone, e.Commit) || isRedo && !isOwn {
			return true
		}
		if e.Job != p.job || !isOwn {
			return e.Job != p.job
		}
		read := slices.DeleteFunc(slices.Clone(e.Inputs), func(in Input) bool { return in.Use != Consumed })
		var answers []consumed.Query
		answers, failed = find(p.Index, read, Input.Entry)
		lacks := !slices.ContainsFunc(answers, func(q consumed.Query) bool { return q.Position >= 0 })
		if lacks {
			missed = append(missed, e)
		}
		return (lacks || isRedo) && failed == nil && e.Repair != plan.Rebuild
	})
	return missed, cmp.Or(err, failed)
}

// Change returns an empty change of the position.
func (p *Position) Change() *consumed.Change {
	return &consumed.Change{Base: consumed.BaseOf(p.ledger.Manifest), Extends: p.Extends, Space: consumed.SpaceOf(p.Name)}
}

// find looks up one entry for each item, and returns the answers in their order.
func find[T any](index *consumed.List, items []T, entry func(T) consumed.Entry) ([]consumed.Query, error) {
	queries, answers := make([]consumed.Query, len(items)), make([]consumed.Query, len(items))
	for i, item := range items {
		queries[i] = consumed.Query{Entry: entry(item), Index: i}
	}
	err := index.FindAll(queries)
	for _, q := range queries {
		answers[q.Index] = q
	}
	return answers, err
}
