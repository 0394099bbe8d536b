// Version 1.8 stores the files that an output has consumed, but not the job that read them. Version 1.9 also stores
// roots, positions and the names of runs, but no entries, even in an output that has a ledger. It loses the pages when
// it compacts a directory.

package ledger

import (
	"slices"
	"strings"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/plan"
)

// Predates reports whether a file that another position has may have been consumed by this job, before outputs knew
// their jobs: version 1.8 stores no roots.
func (p *Position) Predates(in Input) (bool, error) {
	isAbove := func(r plan.Root) bool { return strings.HasPrefix(in.Name, r.Path) }
	if !p.ledger.head.Opaque || slices.ContainsFunc(p.ledger.Manifest.Roots, isAbove) {
		return false, nil
	}
	at, _, err := p.Index.In(consumed.Space{}).Find(in.Entry())
	return at >= 0, err
}

// hasLoadWithoutEntry reports whether a connector's sink has a full load of the job, of which only the name is stored.
func (l *Ledger) hasLoadWithoutEntry(r Run) bool {
	m := l.Manifest
	unrecorded := l.head.Jobs[r.Job].Latest == "" && slices.ContainsFunc(m.Runs, r.OwnsLabel)
	return unrecorded && len(m.Roots) == 0 && m.Job == "" && l.contents != plan.NoRecords
}
