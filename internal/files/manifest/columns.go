package manifest

import (
	"slices"

	"fletch/engine/plan"
	"fletch/internal/files/columns"
)

// CheckColumns refuses an append that lacks some of the Members, or has other columns in its directories than the last
// part. The commit checks that too, because another job may have changed the output since the tasks have looked at it.
func (m Manifest) CheckColumns(loc plan.Location) error {
	if loc.Mode != plan.Append || len(m.Parts) == 0 {
		return nil
	}
	last := m.Parts[len(m.Parts)-1].Name
	changes := columns.CompareDirectories(last, loc.By)
	for _, member := range loc.Members {
		if !slices.Contains(m.Members, member) {
			changes.Add(member, true) // the tasks find out whether it is nullable
		}
	}
	for _, member := range m.Members {
		if len(loc.Members) > 0 && !slices.Contains(loc.Members, member) {
			changes.Remove(member)
		}
	}
	return changes.Refuse(loc, last)
}
