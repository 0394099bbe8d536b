package consumed

import (
	"strings"

	"fletch/internal/files/manifest"
	"fletch/internal/plan"
)

// Next returns what a commit leaves of the manifest m, with the state that follows: the caller extends it by the job's parts. If the change is not
// nil, the caller also applies it, and records the new list. It must make sure that the output still has m when it commits.
func Next(m manifest.Manifest, loc plan.Location) (next manifest.Manifest, change *Change, err error) {
	if loc.Mode == plan.Append {
		next = m
	}
	if next.State, err = m.Next(loc.Update, loc.Mode != plan.Append); err != nil || loc.Consumes == "" {
		return next, nil, err
	}
	encoded, copies := strings.CutPrefix(loc.Consumes, copyMark)
	if !copies {
		change, err = ChangeFor(loc.Consumes, m)
	} else if next.State, change, err = copied(encoded, m); err == nil {
		next.State, err = next.Next(loc.Update, false)
	}
	return next, change, err
}
