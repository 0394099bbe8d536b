package ledger

import (
	"cmp"
	"context"

	"fletch/internal/base/files/consumed"
)

// Evidence is what a ledger says about a listed file.
type Evidence struct {
	// Consumed says that the output has its rows. Was is the name that it had then, if that is another one.
	Consumed bool
	Was      string
	// Same says that the position has it under this name and version.
	Same bool
	// Other is not nil if it was consumed under arguments that are not the run's.
	Other *Arguments
	// Changed says that the position has its name with another version. Reader has read that, if it is known.
	Changed bool
	Reader  *Run
	// Repeats is a consumed file that it begins with, if any.
	Repeats string
	// Mixed says that a compaction may have given it, or a consumed part, some rows of the other.
	Mixed bool
	// Copied is another output that has rows of this part too, and whose parts are listed as well.
	Copied string
	// Load is the untracked load that has read it, or nil.
	Load *Entry
	// Rival is another job that has consumed it, unless that is known to make other rows.
	Rival string
	// RivalContent says that it has only consumed a file which this one begins with.
	RivalContent bool

	followed bool // it is a part of an output that the job has read before, so its content says nothing
}

// IsEmpty reports whether nothing suggests that the output has the file's rows.
func (e Evidence) IsEmpty() bool { return e == Evidence{followed: e.followed} }

// Examine returns what the names and versions of some files show. Trace and Compare add to that, in this order.
func (p *Position) Examine(ctx context.Context, files []Input, v *View) ([]Evidence, error) {
	p.loads = v.Loads
	evidence := make([]Evidence, len(files))
	answers, err := find(p.Index, files, Input.Entry)
	if err != nil {
		return nil, err
	}
	for i, a := range answers {
		switch {
		case a.Same:
			evidence[i] = Evidence{Consumed: true, Same: true}
		case a.Found():
			if err := p.readHistory(ctx); err != nil {
				return nil, err
			}
			evidence[i] = p.explain(a, p.readings.ByName[files[i].Name])
		}
	}
	return evidence, cmp.Or(p.matchLoads(ctx, files, evidence), p.matchRivals(files, evidence))
}

// readHistory reads all pages once, for the position's readings and the arguments behind its salts.
func (p *Position) readHistory(ctx context.Context) error {
	if p.readings != nil {
		return nil
	}
	h, err := p.ledger.History(ctx)
	if err != nil {
		return err
	}
	p.readings, p.arguments = h.Readings(p.job), map[consumed.Salt]Arguments{0: {}}
	for _, e := range h.Entries {
		if e.Tracked && h.SharesPosition(e, p.job) {
			p.arguments[e.Salt()] = e.Arguments()
		}
	}
	return nil
}

// explain returns the evidence about a file whose name the index has with another version or salt.
func (p *Position) explain(a consumed.Query, readings []*Reading) Evidence {
	if arguments, known := p.arguments[a.Salt()]; known {
		if a.Salt() == 0 {
			arguments = oldArguments(readings)
		}
		e := p.consumedUnder(arguments)
		e.Same = true
		return e
	}
	e, wasEmpty := Evidence{Changed: true}, false
	for _, r := range readings {
		switch {
		case !r.IsRead() || r.Entry.Job != p.job:
		case r.Size > 0:
			e.Reader = &r.Entry.Run
		case !r.Entry.IsUntracked():
			wasEmpty = true
		}
	}
	if wasEmpty && e.Reader == nil {
		return Evidence{}
	}
	return e
}

func (p *Position) consumedUnder(a Arguments) Evidence {
	if p.equivalence.Includes(a) {
		return Evidence{Consumed: true}
	}
	return Evidence{Consumed: true, Other: &a}
}

func (p *Position) matchRivals(files []Input, evidence []Evidence) error {
	for _, r := range p.rivals {
		has, err := p.of(r).Has(files)
		if err != nil {
			return err
		}
		for i := range has {
			if has[i] {
				evidence[i].Rival = cmp.Or(evidence[i].Rival, r.job)
			}
		}
	}
	return nil
}
