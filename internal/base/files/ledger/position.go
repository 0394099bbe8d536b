package ledger

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"fletch/internal/base/files/consumed"
)

// Position is what one job has consumed of files for an output.
type Position struct {
	Name  string         // see Entry
	Index *consumed.List // in the position's space; empty if the output has none
	// Extends says that the output has an index. If Damage is not nil, it has one that can't be used.
	Extends bool
	Damage  error
	IsNew   bool // the job has not written to the output yet
	// CopiedMarks is what a commit adds to the index for the compacted parts that Trace has found.
	CopiedMarks []consumed.Entry

	ledger      *Ledger
	run         Run
	job         string // the run's, or the one whose position it continues
	equivalence *Equivalence
	rivals      []rival

	loads []*Entry // as in View; Examine sets them

	// See readHistory.
	readings  *Readings
	arguments map[consumed.Salt]Arguments
}

// rival is the position of another job, which may be the same job under another name.
type rival struct{ job, position string }

// of returns as much of a rival's position as lookups need.
func (p *Position) of(r rival) *Position {
	return &Position{ledger: p.ledger, Index: p.Index.In(consumed.SpaceOf(r.position), nil)}
}

func pair(a, b string) [2]string { return [...]string{min(a, b), max(a, b)} }

func (l *Ledger) areApart(a, b string) bool { return slices.Contains(l.head.Apart, pair(a, b)) }

// maxRivals bounds the lookups for each new file after a job's first run.
const maxRivals = 16

// Position returns that of a run's job. The first job of an output shares one with the jobs that have a root, but no entry.
func (l *Ledger) Position(r Run, e *Equivalence) (*Position, error) {
	job := r.Job
	p := &Position{ledger: l, run: r, job: job, equivalence: e}
	index, err := l.openIndex()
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
		return cmp.Or(cmp.Compare(l.head.Jobs[b].since(), l.head.Jobs[a].since()), cmp.Compare(a, b))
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

func (p *Position) rename(name string) {
	p.Name, p.Index = name, p.Index.In(consumed.SpaceOf(name), p.equivalence.salts)
}

// Continue makes it the position of another job, which Evidence has named.
func (p *Position) Continue(job string) {
	p.rename(p.ledger.readers()[job])
	p.job, p.IsNew = job, false
	p.rivals, p.readings = nil, nil
	for _, s := range p.ledger.equivalence(p.run, job).Salts() {
		p.equivalence.Accept(Arguments{Salt: s})
	}
}

// Has reports for each of some files whether the position has its name.
func (p *Position) Has(files []Input) ([]bool, error) {
	has := make([]bool, len(files))
	answers, err := find(p.Index, files, Input.Entry)
	for i, a := range answers {
		has[i] = a.Found()
	}
	return has, err
}

// Record returns what the index gains if a run records a listed file.
func Record(in Input, r Run) []consumed.Entry {
	entries := in.indexEntries(r.Salt())
	if in.Head != "" {
		entries = append(entries, contentMark(in.Head))
	}
	if anchor, ok := in.anchor(); ok {
		entries = append(entries, anchorMark(anchor))
	}
	return entries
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

func itself(e consumed.Entry) consumed.Entry { return e }
