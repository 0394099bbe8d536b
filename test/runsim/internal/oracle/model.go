// Package oracle says which rows the outputs of a pipeline must have. It imports nothing of Fletch, and knows only what
// a user can see: the rows of inputs and outputs, when commands start and end, and what they print.
//
// At all times:
//
//  1. An output has each record at most once, and only rows that some command was asked to copy there.
//  2. A row stays in an output. A run that replaces the output may drop it if it has left the source. Until a run that
//     owed it has succeeded, so may a run that began before it arrived, and a power cut.
//  3. A row that another program has deleted stays deleted.
//
// When a command has succeeded:
//
//  4. Each output has the rows that were in the source for the whole run, from its first try on.
//  5. A retry also has the rows that arrived since. If it leaves them out, it names their files. If files were
//     rewritten before any try could decide to commit, it leaves out nothing.
//  6. A replaced output or partition has no row that had left the source before the run.
//  7. It has warned about a surprise in an output that it has added to, and about nothing but the permitted things.
//
// The user can give up rows with --adopt or --recompute, but only those whose files Fletch has named. A limit
// of new files applies to the command's run, and to one that it resumes with a new listing.
//
// In a history with repairs, each row bears the Stamp of a Batch, and the model sees the outputs after each commit:
//
//  8. A commit adds all rows of one batch. No batch lands after it was refused or abandoned.
//  9. A redo removes all rows of its run in that commit, and a rebuild all of its job. They remove no others, and no
//     newer ones. Only a rebuild brings back deleted rows.
//  10. A repair has read each record that it removes, unless the job upstream has withdrawn it. If several runs
//     have read what a redo upstream has replaced, all but the last one may leave it out, with a warning.
//  11. After a repair has succeeded, each output has what its code makes of the present contents of its inputs.
//  12. After a downstream job has succeeded, it has no rows that a repair upstream had replaced.
//  13. What an abandonment reports is true, and nothing of its run stays staged in the outputs that it has reached.
//  14. Later runs may leave out what an abandoned run has committed to other outputs. They then name that run.
package oracle

import (
	"cmp"
	"maps"
	"slices"
)

// Row is a version of a record. Jobs copy rows unchanged, apart from their stamps.
type Row struct {
	ID      int64  `fletch:"id" json:"id"`
	Version int64  `fletch:"version" json:"version"` // rises when the supplier corrects the record
	Night   int64  `fletch:"night" json:"night"`
	Region  string `fletch:"region" json:"region"`
	Note    string `fletch:"note" json:"note"`
}

// Stored is a row in a file. The file is empty in a table or a database.
type Stored struct {
	Row
	File    string
	Channel string // a column that only some versions of a job write
	// Stamp is that of the job which has written it here, and Upstream the one that it had in that job's source.
	Stamp, Upstream Stamp
}

// Model follows the inputs, outputs and runs of one pipeline.
type Model struct {
	now    tick
	places map[string]*place
	runs   map[string]*run
	tries  []*Try

	batches      []*Batch
	owners       map[string]*Try // the first with each job.Submitted
	abandonments []*Abandonment
}

// tick orders the calls of a model. The first is 1.
type tick int

// place is an input or an output.
type place struct {
	name      string
	stored    map[Row]Stored // the present rows
	appeared  map[Row]tick   // the last time for each row that was ever there
	left      map[Row]tick   // of the rows that are gone
	rewritten map[Row]tick   // when their files last changed
	reported  map[Row]bool   // a run that owed them has succeeded
	deleted   map[Row]bool   // by another program
	givenUp   map[Row]bool   // by the user

	surprise tick // when it last had one: see Surprise
	warned   bool // about that

	dropped       map[Row]bool    // by the code of the present batches
	withdrawn     map[int64]bool  // the records that an output has lost at some time
	repaired      map[int]tick    // when repairs have removed batches, by number
	redone        map[string]bool // the runs whose redos have succeeded, since it was last removed or restored
	keepsOutdated tick            // when the user last chose to keep rows that were repaired upstream
}

// New returns a model in which all places are empty.
func New() *Model {
	return &Model{places: map[string]*place{}, runs: map[string]*run{}, owners: map[string]*Try{}}
}

func (m *Model) tick() tick {
	m.now++
	return m.now
}

func (m *Model) place(name string) *place {
	if m.places[name] == nil {
		m.places[name] = &place{
			name:      name,
			appeared:  map[Row]tick{},
			left:      map[Row]tick{},
			rewritten: map[Row]tick{},
			reported:  map[Row]bool{},
			deleted:   map[Row]bool{},
			givenUp:   map[Row]bool{},
			withdrawn: map[int64]bool{},
			repaired:  map[int]tick{},
			redone:    map[string]bool{},
		}
	}
	return m.places[name]
}

func (p *place) has(r Row) bool {
	_, ok := p.stored[r]
	return ok
}

// rows returns the present rows in order, so that the first violation is always the same.
func (p *place) rows() []Row {
	return slices.SortedFunc(maps.Keys(p.stored), compareRows)
}

func compareRows(a, b Row) int {
	return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Version, b.Version))
}

// Has reports whether a place has a row, or its code has dropped it.
func (m *Model) Has(name string, r Row) bool { return m.place(name).has(r) || m.place(name).dropped[r] }

// Set records the rows of a place after a change that was not Fletch's.
func (m *Model) Set(name string, rows []Stored) {
	p, now, stored := m.place(name), m.tick(), map[Row]Stored{}
	for _, r := range rows {
		stored[r.Row] = r
		if !p.has(r.Row) {
			p.appeared[r.Row] = now
			delete(p.left, r.Row)
		}
	}
	for r, was := range p.stored {
		if _, stays := stored[r]; !stays {
			if was.Stamp.Batch != 0 && !slices.ContainsFunc(rows, func(is Stored) bool { return is.ID == r.ID }) {
				p.withdrawn[r.ID] = true
			}
			p.left[r] = now
			delete(p.reported, r)
		}
	}
	p.stored = stored
	m.setBatches(name)
}

// Reset is Set for an output that was removed or restored. Each run owes it its own rows again.
func (m *Model) Reset(name string, rows []Stored) {
	p := m.place(name)
	maps.Copy(p.givenUp, p.deleted) // the backup may be from before or after their deletion
	clear(p.deleted)
	clear(p.redone)
	clear(p.repaired)                     // its readers can no longer learn of these
	p.surprise, p.warned = m.tick(), true // a warning is permitted, but is no substitute for rows
	m.Set(name, rows)
}

// Backup records that an output is copied with all its state. Call the result when that copy is restored: it may have
// the staged rows of runs that were abandoned since.
func (m *Model) Backup(name string) (restored func()) {
	unbarred := filter(m.batches, func(b *Batch) bool { return b.barred[name] == "" })
	return func() {
		for _, b := range unbarred {
			if b.barred[name] == abandoned {
				delete(b.barred, name)
			}
		}
	}
}

// Truncate records that another program has deleted all rows of an output on purpose.
func (m *Model) Truncate(name string) {
	p := m.place(name)
	for r := range p.stored {
		p.deleted[r] = true
	}
	for r, dropped := range p.dropped {
		p.deleted[r] = p.deleted[r] || dropped
	}
	m.Set(name, nil)
}

// PowerCut records the rows that an output has after one. It may undo a commit until a command has reported it.
func (m *Model) PowerCut(name string, rows []Stored) {
	p := m.place(name)
	if m.undoesReplacement(name, rows) {
		m.Set(name, rows)
	}
	maps.DeleteFunc(p.stored, func(r Row, _ Stored) bool {
		return !p.reported[r] && !slices.ContainsFunc(rows, func(kept Stored) bool { return kept.Row == r })
	})
}

// Rewrite records that a file of an input has changed, which had some rows.
func (m *Model) Rewrite(name string, rows []Row) {
	for _, r := range rows {
		m.place(name).rewritten[r] = m.tick()
	}
}

// Surprise records a change that may be intended, and that the next run has to warn about if the output has rows.
func (m *Model) Surprise(name string) {
	if p := m.place(name); len(p.stored) > 0 {
		p.surprise, p.warned = m.tick(), false
	}
}

// Observe checks the rows of an output against rules 1 to 3 and 8 to 10, and records them.
func (m *Model) Observe(name string, rows []Stored) *Violation {
	p, byID := m.place(name), map[int64]Row{}
	arrived, v := m.observeCommit(name, rows)
	if v != nil {
		return v
	}
	isRepaired := func(r Row) bool { return arrived != nil && arrived.covers(m.batches[p.stored[r].Stamp.Batch-1]) }
	for _, r := range rows {
		switch _, twice := byID[r.ID]; {
		case twice:
			return violation(Doubled, name, r.Row)
		case p.deleted[r.Row]:
			return violation(Resurrected, name, r.Row)
		case p.has(r.Row) && p.stored[r.Row].Channel != r.Channel && !isRepaired(r.Row),
			!p.has(r.Row) && !slices.ContainsFunc(m.tries, func(t *Try) bool { return t.mayAdd(name, r.Row) }):
			return violation(Corrupt, name, r.Row)
		}
		byID[r.ID] = r.Row
	}
	for _, r := range p.rows() {
		mayRemove := func(t *Try) bool { return t.mayRemove(name, r) }
		if byID[r.ID] != r && !isRepaired(r) && !slices.ContainsFunc(m.tries, mayRemove) {
			return violation(Erased, name, r)
		}
	}
	if arrived != nil {
		arrived.found[name] = filter(p.rows(), func(r Row) bool { return p.reported[r] })
	}
	m.Set(name, rows)
	return nil
}
