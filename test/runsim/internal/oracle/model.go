// Package oracle says which rows the outputs of a pipeline must have. It imports nothing of Fletch, and sees only
// events, exit codes and rows, but no message.
//
//  1. An output changes only by a commit, which adds all rows of one run, and doubles none.
//  2. Only a replacement, an upsert or a repair removes rows: none of a later run, and none that it can't restore.
//  3. After a success, each output has the job's result for what was delivered before the run began, and nothing
//     outdated. The outputs agree. A run that has succeeded writes nothing more.
//  4. A stop commits nothing but a run that an earlier try has decided, and follows an unusual event.
package oracle

import (
	"cmp"
	"fmt"
	"slices"
)

// Record is a version of a record in a source.
type Record struct {
	ID, Version int64 // each file of a job that upserts has a record with the ID 0
	File        int64 // the delivery, whatever its name is now
	Region      string
	Origin      int // the Try of the upstream row that it is, or zero
}

// Row is a record in an output. The rows of inputs and of other programs have no stamp.
type Row struct {
	Record
	Stamp
}

// Stamp is the same for all rows that one try computes for one run.
type Stamp struct {
	Try, Code int
	Run       string
	Wide      bool // the row has a column that only some versions of the code write
}

// What becomes of the rows of a record that has left its source: its fate.
const (
	Expired   = iota + 1 // they stay
	Withdrawn            // they are outdated
	Waived               // they may stay or go
)

// Violation is a broken rule.
type Violation struct{ Kind, Detail string }

func violation(kind, in string, r Record) *Violation {
	return &Violation{kind, fmt.Sprintf("%s %+v", in, r)}
}

// Model follows one pipeline. Its times count its calls, from 1.
type Model struct {
	now, unusual int             // the present time, and that of the latest unusual event
	tries        []*Try          // by number; the first stands for other programs
	first        map[string]*Try // by run
	places       map[string]*place
}

// place is an input or an output. An output can also be a source.
type place struct {
	state
	history        []state       // the latest last
	durable, reset int           // the first of them that a power cut may go back to; when it last went back
	landed         map[Stamp]int // when commits did
	offers         map[Record]offer
	copies         map[int64]int // the most rows that it has had with each ID
}

// state is what a backup of an output has. Its slices never change.
type state struct {
	rows, ghosts []Row    // ghosts count as written, but were deleted or upserted over
	undone       []Row    // rows that a table's own restore has taken back
	succeeded    []string // runs, each with its outputs
	at           int      // its time
}

func (s state) hasHad(run string, t *Try) bool {
	return slices.Contains(s.succeeded, fmt.Sprint(run, t.Outputs))
}

// offer says since when a source has had a record. It still has it if the other fields are zero.
type offer struct{ from, until, fate int }

// New returns a model in which all places are empty.
func New() *Model { return &Model{0, 0, []*Try{{}}, map[string]*Try{"": {}}, map[string]*place{}} }

func (m *Model) tick() int {
	m.now++
	return m.now
}

func (m *Model) place(name string) *place {
	if m.places[name] == nil {
		m.places[name] = &place{landed: map[Stamp]int{}, offers: map[Record]offer{}, copies: map[int64]int{}}
		m.Set(name, nil, Expired)
	}
	return m.places[name]
}

// Unusual records an event after which commands may stop.
func (m *Model) Unusual() { m.unusual = m.tick() }

// Set records the rows of an input, or of an output that another program has changed. What that has deleted is Waived.
func (m *Model) Set(name string, rows []Row, ofTheRest int) {
	p, now, offered := m.place(name), m.tick(), map[Record]bool{}
	for _, r := range rows {
		r.Origin = r.Try
		offered[r.Record], p.landed[r.Stamp] = true, cmp.Or(p.landed[r.Stamp], now)
		p.copies[r.ID] = max(p.copies[r.ID], count(rows, r.ID))
		if o := p.offers[r.Record]; o.from == 0 || o.fate != 0 {
			p.offers[r.Record] = offer{from: now}
		}
	}
	for r, o := range p.offers {
		if !offered[r] && o.fate == 0 {
			p.offers[r] = offer{o.from, now, ofTheRest}
		}
	}
	if ofTheRest == Waived {
		p.ghosts = slices.Concat(p.ghosts, minus(p.rows, rows))
	}
	p.rows, p.at = rows, now
	p.history = append(p.history, p.state)
}

// Backup records a copy of an output, which may not exist yet. Call the result when that takes the output's place.
func (m *Model) Backup(name string) (restored func()) {
	p := m.place(name)
	copied := p.state
	return func() {
		p.state, p.reset, p.durable = copied, m.tick(), len(p.history)
		m.Set(name, copied.rows, Withdrawn)
	}
}

// Revert records that a table's own restore or a power cut has given an output some rows that it had before. The
// table knows what it has undone. A power cut undoes nothing that a success has reported.
func (m *Model) Revert(name string, rows []Row, byPowerCut bool) *Violation {
	p := m.place(name)
	for i, s := range slices.Backward(p.history) {
		if len(s.rows) != len(rows) || len(minus(rows, s.rows)) > 0 || byPowerCut && i < p.durable {
			continue
		}
		if s.succeeded = p.succeeded; !byPowerCut {
			isLater := func(r Row) bool { return p.landed[r.Stamp] > s.at } // unlike what a revived rebuild has removed
			s.undone = slices.Concat(s.undone, filter(slices.Concat(p.undone, p.rows), isLater))
			s.succeeded, p.reset = nil, m.tick()
		}
		p.state = s
		m.Set(name, rows, Withdrawn)
		return nil
	}
	return &Violation{"erased", name + " has lost reported rows, or a part of a commit"}
}

// Command says what a user asks for.
type Command struct {
	Job, Source, Series                   string // the last is the job's present name, if its runs share outputs
	Run, Redoes                           string // the former is the same for all tries of a run or of a repair
	Code                                  int
	Outputs                               []string
	ReplacesAll                           map[string]bool   // by output; otherwise only the regions that it writes
	Selects, Drops                        func(Record) bool // by its arguments, and then by its code
	Rebuilds, GivesUp                     bool              // the latter, rows that it can't compute again
	Named, Incremental, Replaces, Upserts bool
	Tracked                               bool // it appends no input twice. Otherwise it writes all that it reads
	Limited, MayIdle                      bool // it reads one new file, which may have no result
}

// Try is one execution of a command.
type Try struct {
	Command
	Number          int
	Doomed          bool // it has failed before it could decide to commit
	start, computed int  // the latter is when its code got its first row, or zero
	latest          int  // when its code got its latest row
	since           int  // when its input may have been fixed. The retry of a load keeps only what a try has decided
	isRedone        bool // it is a redo, or repeats a run that has one. Neither answers for other runs
}

// Start records that a command starts.
func (m *Model) Start(c Command) *Try {
	t := &Try{Command: c, Number: len(m.tries), start: m.tick()}
	m.tries, m.first[t.Run] = append(m.tries, t), cmp.Or(m.first[t.Run], t)
	fixes := func(x *Try) bool { return x.Run == t.Run && (t.Incremental || !x.Doomed) }
	t.since = m.tries[slices.IndexFunc(m.tries, fixes)].start
	t.isRedone = m.anyTry(func(x *Try) bool { return x.Redoes == t.target() })
	return t
}

// Compute records that the code of a try gets a row. By then, its run has reached the storage.
func (m *Model) Compute(t *Try) {
	t.latest = m.tick()
	t.computed = cmp.Or(t.computed, t.latest)
}

// target returns the run whose rows the command writes.
func (c *Command) target() string { return cmp.Or(c.Redoes, c.Run) }

func (c *Command) repairs() bool { return c.Redoes != "" || c.Rebuilds }

func (m *Model) anyTry(matches func(*Try) bool) bool { return slices.ContainsFunc(m.tries, matches) }

func (m *Model) rowsOf(t *Try) (rows []Row) {
	for _, name := range t.Outputs {
		rows = append(rows, m.place(name).rows...)
	}
	return rows
}

// Observe checks the rows of an output, which at most one commit has changed. Another command may commit what a try has
// decided, or compute it again. So any try of the run may explain the change.
func (m *Model) Observe(name string, rows []Row) *Violation {
	p := m.place(name)
	added, removed := minus(rows, p.rows), minus(p.rows, rows)
	if len(rows) != len(p.rows)+len(added)-len(removed) {
		return &Violation{"doubled", name + " has a row twice"}
	} else if len(added)+len(removed) == 0 {
		return nil
	}
	v := &Violation{"corrupt", name + " has changed without a command"}
	for _, t := range m.tries {
		isByOther := len(added) > 0 && (added[0].Try > t.Number || m.tries[added[0].Try].target() != t.target())
		mayCommit := len(added) == 0 || added[0].Try == t.Number || isByOther && !t.Doomed
		if !mayCommit || len(added) > 0 && added[0].Run != t.target() || !slices.Contains(t.Outputs, name) {
			continue
		}
		isUnread := func(u Row) bool { return !hasFile(added, u.File) }
		next := state{rows, p.ghosts, filter(p.undone, isUnread), p.succeeded, 0}
		if t.Rebuilds || t.ReplacesAll[name] {
			next.ghosts, next.undone = nil, nil
		}
		if v = cmp.Or(m.adds(t, name, next, added), m.removes(t, name, &next, added, removed)); v == nil {
			p.state = next
			m.Set(name, rows, Withdrawn)
			break
		}
	}
	return v
}

// adds checks the rows that a commit adds.
func (m *Model) adds(t *Try, name string, next state, added []Row) *Violation {
	p, source, kept := m.place(name), m.place(t.Source), minus(next.rows, added)
	for _, r := range added {
		mustGo := func(k Row) bool {
			return k.Stamp == r.Stamp || m.overwrites(t, k) && (t.ReplacesAll[name] || k.Region == r.Region)
		}
		copies := count(added, r.ID)
		isUpserted := t.Upserts && (r.ID == 0 || !t.Incremental || count(p.rows, r.ID) > 0)
		if t.Tracked && !isUpserted {
			// Other runs may still have a record that was rewritten into this file, and a plain load doubles on purpose.
			hasRun := p.hasHad(t.target(), t) || hasFile(minus(p.rows, kept), r.File)
			isAnsweredFor := func(k Row) bool { return !t.isRedone || k.File == r.File && (m.tries[k.Try].Tracked || !hasRun) }
			copies += count(filter(slices.Concat(kept, next.ghosts), isAnsweredFor), r.ID)
		}
		switch {
		case source.offers[r.Record].from == 0 || !t.Selects(r.Record):
			return violation("corrupt", name, r.Record)
		case r.Stamp != added[0].Stamp || slices.ContainsFunc(kept, mustGo):
			return violation("torn", name, r.Record)
		case copies > max(source.copies[r.ID], count(p.rows, r.ID)):
			return violation("doubled", name, r.Record)
		case !t.repairs() && (t.Named || !t.Incremental) && p.hasHad(t.Run, t):
			return violation("repeated", name, r.Record)
		}
	}
	return nil
}

// removes checks the rows that a commit removes, and that it leaves out none.
func (m *Model) removes(t *Try, name string, next *state, added, removed []Row) *Violation {
	for _, r := range removed {
		isUpserted := t.Upserts && !t.Rebuilds && (r.Run != t.target() || !t.Tracked && !t.repairs()) && count(added, r.ID) > 0
		if isUpserted {
			next.ghosts = append(slices.Clip(next.ghosts), r)
		}
		isGivenUp := t.GivesUp && (t.Rebuilds || t.Replaces && r.Try == 0)
		isRepaired := t.Redoes != "" && r.Run == t.Redoes || t.Rebuilds && m.tries[r.Try].Job == t.Job || isGivenUp
		o, isCovered := m.place(t.Source).offers[r.Record], !t.Selects(r.Record) || m.has(t, *next, r.Record)
		isExact := isRepaired && (o.fate >= Withdrawn || o.from > t.start || t.GivesUp || isCovered)
		isBeside := func(a Row) bool { return a.Region == r.Region }
		isReplaced := m.overwrites(t, r) && (t.ReplacesAll[name] || slices.ContainsFunc(added, isBeside))
		if mayGo := isExact || (isReplaced || isUpserted) && !m.isLate(t, r, o.fate == 0 && !isCovered); !mayGo {
			return violation("erased", name, r.Record)
		}
	}
	if m.place(name).reset > t.since {
		return nil // a decided run is completed, even if the output has lost earlier ones since
	}
	return m.missing(t, name, *next, removed)
}

// overwrites reports whether a try replaces a row. A redo spares what was added to the rows of its run.
func (m *Model) overwrites(t *Try, r Row) bool {
	return t.Replaces && (t.Redoes == "" || m.tries[r.Try].Replaces || 0 < r.Try && r.Try < m.first[t.Redoes].Number)
}

// isLate reports whether a named load would overwrite a row of a later one, or one that it has overlooked.
func (m *Model) isLate(t *Try, r Row, overlooks bool) bool {
	other := m.first[r.Run]
	precedes := func(x *Try) bool {
		return x.Run == t.target() && !x.Incremental && m.unusual < x.start && 0 < x.computed && x.computed < other.start
	}
	isLater := t.Named && (other.Named || other.Replaces) && other.start > m.first[t.target()].start
	return isLater && (t.Replaces && overlooks || (t.Upserts || !other.Incremental) && m.anyTry(precedes))
}

// Stop checks a try that has stopped.
func (m *Model) Stop(t *Try) *Violation {
	t.Doomed = true
	isUnfinished := func(x *Try) bool { return x.Run == t.Redoes && !m.place(t.Outputs[0]).hasHad(x.Run, x) }
	isRetry := m.anyTry(func(x *Try) bool { return x != t && (x.Run == t.Run || isUnfinished(x)) && x.computed > 0 })
	isOwn := func(r Row) bool { return r.Try == t.Number && r.Run == t.target() }
	if slices.ContainsFunc(m.rowsOf(t), isOwn) && !isRetry {
		return &Violation{"late", "the command stops after it has changed an output"}
	} else if m.unusual == 0 {
		return &Violation{"refused", "the command stops after only ordinary events"}
	}
	return nil
}

// Succeed checks a try that has succeeded.
func (m *Model) Succeed(t *Try) *Violation {
	for _, name := range t.Outputs {
		p := m.place(name)
		for r, o := range m.place(t.Source).offers {
			if o.fate == 0 && t.Selects(r) && t.Drops(r) { // no commit shows that it has read the file again
				p.undone = filter(p.undone, func(u Row) bool { return u.File != r.File })
			}
		}
		if v := cmp.Or(m.missing(t, name, p.state, nil), m.outdated(t, name), m.lagging(t, name)); v != nil {
			return v
		}
		p.succeeded, p.durable = append(slices.Clip(p.succeeded), fmt.Sprint(t.Run, t.Outputs)), len(p.history)-1
	}
	return nil
}

// missing finds a record that a try owes to an output. A redo, or a run with a limit, owes only the files of its run.
func (m *Model) missing(t *Try, name string, s state, removed []Row) *Violation {
	isOwn := func(r Row) bool { return r.Run == t.target() }
	own := filter(slices.Concat(s.rows, s.ghosts, removed, m.rowsOf(t)), isOwn)
	isLimited := m.anyTry(func(x *Try) bool { return x.Limited && (x.Run == t.Run || x.Number == cmp.Or(own...).Try) })
	owesAll := !t.isRedone && (t.Rebuilds || !isLimited || len(own) == 0 && !t.MayIdle)
	for r, offer := range m.place(t.Source).offers {
		isBegun := r.Origin == 0 && r.File > 0 && hasFile(own, r.File)
		isDue := offer.fate == 0 && offer.from < t.since && t.Selects(r)
		if isDue && (owesAll || isBegun) && !m.has(t, s, r) && !m.spares(t, s) {
			return violation("missing", name, r)
		}
	}
	return nil
}

// has reports whether an output has the job's result for a record: a row, or none by some code or a later repair.
func (m *Model) has(t *Try, s state, want Record) bool {
	counts := func(r Row) bool {
		followsRedone := func(x *Try) bool { return t.isRedone && x.Run == r.Run && x.start > m.first[t.target()].start }
		isNewer := t.Upserts && r.ID == want.ID && (r.File > want.File || r.Run != t.target() && m.anyTry(followsRedone))
		return (r.Record == want || isNewer) && (t.Tracked || r.Run == t.target())
	}
	drops := func(x *Try) bool {
		reselects := x.Rebuilds || x.Redoes == t.target() || x.GivesUp && x.Incremental && x.Job == t.Job
		replaces := x.start > t.since && !x.Doomed && reselects
		return replaces && !x.Selects(want) || x.Job == t.Job && (!t.repairs() || x.start >= t.since) && x.Drops(want)
	}
	return slices.ContainsFunc(s.rows, counts) || slices.ContainsFunc(s.ghosts, counts) || m.anyTry(drops)
}

// spares reports whether an output may lack the rows of a try, because a later run has taken their place.
func (m *Model) spares(t *Try, s state) bool {
	rows, began := slices.Concat(s.rows, s.ghosts), m.first[t.target()].start
	return m.anyTry(func(x *Try) bool {
		isIts := func(r Row) bool { return r.Try >= x.Number && r.Run == x.target() }
		isLater := max(x.start, x.computed) > began && x.target() != t.target()
		return (t.Replaces || x.Replaces || x.Rebuilds) && isLater && (len(s.rows) == 0 || slices.ContainsFunc(rows, isIts))
	})
}

// outdated finds a row that a try must not leave in an output.
func (m *Model) outdated(t *Try, name string) *Violation {
	p, first := m.place(name), m.first[t.Run]
	for _, r := range p.rows {
		by, o := m.tries[r.Try], m.place(t.Source).offers[r.Record]
		isOwn := r.Run == t.target() || t.Incremental && t.Redoes == "" && by.Job == t.Job && by.Tracked
		isWithdrawn := o.fate == Withdrawn && o.until < t.since && t.Selects(r.Record)
		isUnrepaired := t.repairs() && (p.landed[r.Stamp] < first.start || r.Code < t.Code && by.latest < max(t.start, t.computed))
		isUnreplaced := t.ReplacesAll[name] && p.landed[r.Stamp] < first.start && r.Try > 0 && !m.spares(t, p.state)
		if isOwn && (isWithdrawn || isUnrepaired) || !isOwn && isUnreplaced {
			return violation("outdated", name, r.Record)
		}
	}
	return nil
}

// lagging finds a row or a redo that an output lacks, although it has had it or another output has it.
func (m *Model) lagging(t *Try, name string) *Violation {
	p := m.place(name)
	for _, other := range t.Outputs {
		q := m.place(other)
		for _, r := range slices.Concat(q.rows, q.undone) {
			by, fate := m.tries[r.Try], m.place(t.Source).offers[r.Record].fate
			reset := max(q.reset, p.reset)
			isSettled := max(q.landed[r.Stamp], reset) < t.since || r.Run == t.Run && r.Try <= t.Number && reset < t.start
			hasOwnOutput := !by.Incremental && !slices.Contains(by.Outputs, name) && len(minus(by.Outputs, t.Outputs)) > 0
			isGivenUp := fate == Expired && m.anyTry(func(x *Try) bool { return x.GivesUp && x.Redoes == r.Run })
			isOwed := t.Series != "" && by.Series == t.Series && !hasOwnOutput && fate < Withdrawn && isSettled
			isOlder := func(x Row) bool { return x.Run == r.Run && x.Try < m.first[by.Run].Number }
			lacksRedo := by.Redoes == r.Run && slices.Contains(q.rows, r) && slices.ContainsFunc(p.rows, isOlder)
			lacks := lacksRedo || !m.has(t, p.state, r.Record) && !m.spares(t, p.state)
			if isOwed && lacks && !isGivenUp && !t.isRedone {
				return violation("lagging", name, r.Record)
			}
		}
	}
	return nil
}
