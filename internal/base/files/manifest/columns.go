package manifest

import (
	"maps"
	"slices"
	"strings"

	"fletch/internal/base/files/columns"
	"fletch/internal/base/plan"
)

// CheckColumns refuses an append that lacks or retypes some of the Members, or has other columns in its
// directories than the last part. The commit checks that too, because another job may have changed the output since
// the tasks have looked at it.
func (m Manifest) CheckColumns(loc plan.Location, sizes Sizes) error {
	if loc.Mode != plan.Append || len(m.Parts) == 0 {
		return nil
	}
	last := m.Parts[len(m.Parts)-1].Name
	changes := columns.CompareDirectories(last, loc.By)
	stored, written := kindsOf(m.Members), kindsOf(loc.Members)
	for _, name := range slices.Sorted(maps.Keys(written)) {
		if _, ok := stored[name]; !ok {
			changes.Add(name, true) // the tasks find out whether it is nullable
		}
	}
	for _, name := range slices.Sorted(maps.Keys(stored)) {
		if now, ok := written[name]; !ok && len(written) > 0 {
			changes.Remove(name)
		} else if ok && stored[name] != "" && stored[name] != now {
			changes.Retype(name, stored[name], now)
		}
	}
	if changes.String() != "" && m.lostLatest(sizes) {
		changes = columns.CompareDirectories(last, loc.By) // the members may have gone with that part
	}
	return changes.Refuse(loc, last)
}

// kindsOf returns the kinds of members by their paths.
func kindsOf(members []string) map[string]string {
	kinds := map[string]string{}
	for _, member := range members {
		if name, kind, ok := strings.CutLast(member, ":"); ok {
			kinds[name] = kind
		}
	}
	return kinds
}

// lostLatest reports whether the latest part with rows is known to have been deleted.
func (m Manifest) lostLatest(sizes Sizes) bool {
	for _, p := range slices.Backward(m.Parts) {
		if p.Rows > 0 {
			_, exists, err := sizes(p.Name)
			return !exists && err == nil
		}
	}
	return true
}
