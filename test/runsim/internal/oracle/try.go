package oracle

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// Command is what a user asks for.
type Command struct {
	Run     string // is the same for all tries of a run
	Source  string
	Wants   func(Row) bool // selects rows of the source
	Outputs []string
	// ByRegion has the outputs in which it replaces only the regions that it has rows for.
	ByRegion []string

	Replaces    bool
	Incremental bool // a later run reads what this one leaves out
	Limited     bool // the user has asked for only some of the new files
	GivesUp     bool // it has --adopt or --recompute

	Job    string
	Name   string // its --id
	Code   int    // the version
	Repair Repair
}

// Try is one execution of a command.
type Try struct {
	Command
	model   *Model
	source  *place
	run     *run
	started tick
	ended   tick  // zero until then
	owed    []Row // by a repair
}

type run struct {
	began tick
	// listed is the earliest time at which the run may have taken its view of the source.
	listed         tick
	mayHaveDecided bool
	running        int // tries
	succeeded      bool
	limited        bool
	givesUp        bool
	printed        string // by all its tries
}

// UpToDate reports whether the outputs of a command have all rows that it would read.
func (m *Model) UpToDate(c Command) bool {
	return !slices.ContainsFunc(m.place(c.Source).rows(), func(r Row) bool {
		return c.Wants(r) && slices.ContainsFunc(c.Outputs, func(name string) bool { return !m.Has(name, r) })
	})
}

// HasAny reports whether an output of a command has a version of a record that it would read from some files.
func (m *Model) HasAny(c Command, named func(file string) bool) bool {
	for r, s := range m.place(c.Source).stored {
		for _, name := range c.Outputs {
			output := m.place(name)
			had := slices.AppendSeq(output.rows(), maps.Keys(output.deleted))
			if c.Wants(r) && named(s.File) && slices.ContainsFunc(had, func(o Row) bool { return o.ID == r.ID }) {
				return true
			}
		}
	}
	return false
}

// Start records that a command starts.
func (m *Model) Start(c Command) *Try {
	t := &Try{Command: c, model: m, source: m.place(c.Source), started: m.tick()}
	if m.runs[c.Run] == nil {
		m.runs[c.Run] = &run{began: t.started, listed: t.started}
	}
	r := m.runs[c.Run]
	t.run, m.tries = r, append(m.tries, t)
	if !r.mayHaveDecided && r.running == 0 && t.filesChanged() && !t.mayBeOvertaken() {
		r.listed = t.started
	}
	if c.Repair != "" {
		t.owed = t.findOwed()
	}
	r.running++
	r.limited = r.limited || c.Limited
	r.givesUp = r.givesUp || c.GivesUp
	return t
}

// End records that the command has ended or was killed, and whether it had computed any row.
func (t *Try) End(computed bool) {
	t.ended = t.model.tick()
	t.run.running--
	t.run.mayHaveDecided = t.run.mayHaveDecided || computed || t.Incremental // which may commit no rows at all
}

func (t *Try) outlasts(at tick) bool { return t.ended == 0 || t.ended > at }

// filesChanged reports whether a file that the run has listed was rewritten since.
func (t *Try) filesChanged() bool {
	for r, at := range t.source.rewritten {
		if t.Wants(r) && t.source.appeared[r] < t.run.listed && at > t.run.listed {
			return true
		}
	}
	return false
}

// mayBeOvertaken reports whether a later run may have replaced the outputs, which the try must then leave alone.
func (t *Try) mayBeOvertaken() bool {
	isLater := func(other *Try) bool { return other.run.began > t.run.began }
	return t.Replaces && slices.ContainsFunc(t.model.tries, isLater)
}

func (t *Try) mayAdd(output string, r Row) bool {
	return slices.Contains(t.Outputs, output) && t.Wants(r) && t.source.appeared[r] != 0
}

func (t *Try) mayRemove(output string, r Row) bool {
	late := t.source.appeared[r] > t.run.listed && !t.model.place(output).reported[r]
	return slices.Contains(t.Outputs, output) && t.Replaces && (late || !t.source.has(r))
}

// Wrote reports whether an output has gained any of the command's rows since it started.
func (t *Try) Wrote() bool {
	return slices.ContainsFunc(t.Outputs, func(name string) bool { return t.gained(t.model.place(name), t.started) })
}

// Print records an error or a note of the command.
func (t *Try) Print(text string) { t.run.printed += text + "\n" }

// limitResumed applies the command's limit to the runs that it has said that it resumes.
func (t *Try) limitResumed() {
	for _, other := range t.model.tries {
		if other.Job == t.Job && other.Name != "" && strings.Contains(t.run.printed, "resumes run "+other.Name+",") {
			other.run.limited = true
		}
	}
}

// Succeed checks rules 4 to 7, 11, 12 and 14. The outputs must have been observed since the command has ended.
func (t *Try) Succeed() *Violation {
	var rows, messages *Violation
	for _, name := range t.Outputs {
		if t.Repair != "" {
			rows = cmp.Or(rows, t.checkRepaired(name))
			continue
		}
		if t.isRedoneIn(name) {
			continue
		}
		rows = cmp.Or(rows, t.checkRows(name), t.checkDownstream(name))
		if !t.run.succeeded { // or this try may only have waited for another
			messages = cmp.Or(messages, t.checkMessages(name))
		}
	}
	t.run.succeeded = true
	return cmp.Or(rows, messages)
}

func (t *Try) checkRows(name string) *Violation {
	output := t.model.place(name)
	for _, r := range output.rows() {
		if left := t.source.left[r]; t.Replaces && left != 0 && left < t.run.listed && !t.spares(name, r) {
			return violation(Stale, name, r)
		}
		if t.Wants(r) && t.source.appeared[r] < t.run.began {
			output.reported[r] = true
		}
	}
	for _, r := range t.lacking(output) {
		// The rows of tables have no names, so a flag can't be meant for those of a gap.
		if t.run.givesUp && t.named(r) && (t.source.stored[r].File != "" || t.gapOf(name, r) == nil) {
			output.givenUp[r] = true
		}
	}
	for _, r := range t.leftOut(output) {
		if t.source.appeared[r] < t.run.listed && (!t.run.limited || !t.gained(output, t.run.began)) {
			return violation(Missing, name, r)
		}
	}
	return nil
}

// spares reports whether the command may have had nothing with which to replace a row's partition.
func (t *Try) spares(output string, r Row) bool {
	return slices.Contains(t.ByRegion, output) && !slices.ContainsFunc(t.source.rows(), func(other Row) bool {
		return other.Region == r.Region && t.source.appeared[other] < t.run.listed
	})
}

func (t *Try) checkMessages(name string) *Violation {
	output := t.model.place(name)
	if !t.gained(output, t.started) || strings.Contains(t.run.printed, "has already succeeded") {
		return nil // an earlier try has done the work
	}
	for _, r := range t.leftOut(output) {
		excused := t.run.limited || t.mayBeOvertaken() || strings.Contains(t.run.printed, "can't name the files")
		if t.source.appeared[r] < t.started && !excused && !t.named(r) {
			return violation(Unmentioned, name, r)
		}
	}
	if output.surprise != 0 && output.surprise < t.run.began && !output.warned {
		return &Violation{Kind: Silent, Place: name}
	}
	return t.checkGaps(name)
}

// gained reports whether an output has got any row of the command since some time.
func (t *Try) gained(output *place, since tick) bool {
	for r, at := range output.appeared {
		if t.Wants(r) && at > since {
			return true
		}
	}
	return false
}

// leftOut returns the rows that an output lacks, except those of abandoned runs.
func (t *Try) leftOut(output *place) []Row {
	return filter(t.lacking(output), func(r Row) bool {
		return t.gapOf(output.name, r) == nil && !t.namesSuperseded(output.name, r)
	})
}

// lacking returns the rows of the source that belong in an output, but are not there.
func (t *Try) lacking(output *place) []Row {
	return slices.DeleteFunc(t.source.rows(), func(r Row) bool {
		return !t.Wants(r) || output.has(r) || output.dropped[r] || output.deleted[r] || output.givenUp[r]
	})
}

// named reports whether the run has printed the name of a row's file. The rows of tables need no names.
func (t *Try) named(r Row) bool { return strings.Contains(t.run.printed, t.source.stored[r].File) }
