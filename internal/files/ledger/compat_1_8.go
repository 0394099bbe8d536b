// Version 1.8 stores the files that an output has consumed, but not the job that read them.

package ledger

import (
	"slices"
	"strings"

	"fletch/internal/files/consumed"
	"fletch/internal/plan"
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
