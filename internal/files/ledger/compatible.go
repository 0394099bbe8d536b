package ledger

import (
	"fletch/internal/files/manifest"
	"fletch/internal/plan"
)

// CheckCompatible is m.CheckCompatible, except that a rebuild may write any parts: it keeps no earlier one.
func CheckCompatible(m manifest.Manifest, path string, loc plan.Location) error {
	mismatch := m.CheckCompatible(path, loc)
	if mismatch == nil {
		return nil
	}
	if p, err := proposalIn(loc); err != nil || p != nil && p.Repair == plan.Rebuild {
		return err
	}
	return mismatch
}
