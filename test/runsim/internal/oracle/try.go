package oracle

import (
	"slices"
	"strings"
)

// Command is what a user asks for.
type Command struct {
	Run     string // is the same for all tries of a run
	Source  string
	Wants   func(Row) bool // selects rows of the source
	Outputs []string

	Replaces    bool
	Incremental bool // a later run reads what this one leaves out
	Limited     bool // the user has asked for only some of the new files
	Adopts      bool
	Broken      bool // its code fails on every row, so it can't decide to commit any
}

// Try is one execution of a command.
type Try struct {
	Command
	model   *Model
	source  *place
	run     *run
	started tick
}

type run struct {
	// listed is the earliest time at which the run may have taken its view of the source.
	listed         tick
	mayHaveDecided bool
	limited        bool
	adopts         bool
	printed        string // by all its tries
}

// UpToDate reports whether the outputs of a command have all rows that it would read.
func (m *Model) UpToDate(c Command) bool {
	return !slices.ContainsFunc(m.place(c.Source).rows(), func(r Row) bool {
		return c.Wants(r) && slices.ContainsFunc(c.Outputs, func(name string) bool { return !m.Has(name, r) })
	})
}

// Start records that a command starts.
func (m *Model) Start(c Command) *Try {
	t := &Try{Command: c, model: m, source: m.place(c.Source), started: m.tick()}
	if m.runs[c.Run] == nil {
		m.runs[c.Run] = &run{listed: t.started}
	}
	r := m.runs[c.Run]
	if !r.mayHaveDecided && t.source.rewritten > r.listed {
		r.listed = t.started
	}
	r.mayHaveDecided = r.mayHaveDecided || !c.Broken || c.Incremental // with nothing new, even broken code succeeds
	r.limited = r.limited || c.Limited
	r.adopts = r.adopts || c.Adopts
	t.run, m.tries = r, append(m.tries, t)
	return t
}

func (t *Try) mayAdd(output string, r Row) bool {
	return slices.Contains(t.Outputs, output) && t.Wants(r) && t.source.appeared[r] != 0
}

func (t *Try) mayRemove(output string, r Row) bool {
	return slices.Contains(t.Outputs, output) && t.Replaces && !t.source.has(r)
}

// Print records an error or a note of the command.
func (t *Try) Print(text string) { t.run.printed += text + "\n" }

// Warn records a warning of the command, and checks that it is permitted.
func (t *Try) Warn(text string) *Violation {
	t.Print(text)
	if isPermitted(text) {
		return nil
	}
	for _, name := range t.Outputs {
		if p := t.model.place(name); p.surprise != 0 && strings.Contains(text, name) {
			p.surprise = 0
			return nil
		}
	}
	return &Violation{Kind: Noisy, Detail: text}
}

// Succeed checks rules 4 to 7. The outputs must have been observed since the command has ended.
func (t *Try) Succeed() *Violation {
	for _, name := range t.Outputs {
		if v := t.checkOutput(name); v != nil {
			return v
		}
	}
	return nil
}

func (t *Try) checkOutput(name string) *Violation {
	output, gained := t.model.place(name), false
	for _, r := range output.rows() {
		if left := t.source.left[r]; t.Replaces && left != 0 && left < t.run.listed {
			return violation(Stale, name, r)
		}
		output.reported[r] = output.reported[r] || t.Wants(r) && t.source.appeared[r] < t.run.listed
		gained = gained || t.Wants(r) && output.appeared[r] > t.started
	}
	for _, r := range t.source.rows() {
		if !t.Wants(r) || output.has(r) || output.deleted[r] || output.givenUp[r] {
			continue
		}
		named := strings.Contains(t.run.printed, t.source.files[r])
		switch arrived := t.source.appeared[r]; {
		case t.run.adopts && named:
			output.givenUp[r] = true
		case t.run.limited:
		case arrived < t.run.listed:
			return violation(Missing, name, r)
		case arrived < t.started && gained && !t.Incremental && !named:
			return violation(Unmentioned, name, r)
		}
	}
	if gained && output.surprise != 0 && output.surprise < t.run.listed {
		return &Violation{Kind: Silent, Place: name}
	}
	return nil
}
