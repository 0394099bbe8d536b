package manifest

import (
	"fmt"

	"fletch/fault"
	"fletch/internal/base/plan"
)

// Sizes returns the size of a file in an output, or false if it is missing.
type Sizes func(name string) (bytes int64, exists bool, _ error)

// Removable returns the names of the parts that a repair removes. If one with rows is not as its run has written it,
// the error wraps ErrConflict: the repair would double rows that were moved, or bring back ones that were erased.
func (m Manifest) Removable(r plan.Removal, sizes Sizes) (names []string, _ error) {
	if r.All {
		for _, p := range m.Parts {
			names = append(names, p.Name)
		}
		return names, nil
	}
	written := make(map[string]int64, len(m.Parts))
	for _, p := range m.Parts {
		written[p.Name] = p.Bytes
	}
	for _, f := range r.Files {
		was, named := written[f.Name]
		if named {
			names = append(names, f.Name)
		}
		if f.Rows == 0 {
			continue
		}
		if !named {
			return nil, changedPart(f.Name, "is no longer part of the output")
		}
		switch is, exists, err := sizes(f.Name); {
		case err != nil:
			return nil, err
		case !exists:
			return nil, changedPart(f.Name, "was deleted or moved")
		case is != was:
			return nil, changedPart(f.Name, fmt.Sprintf("was changed: it has %d bytes instead of %d", is, was))
		}
	}
	return names, nil
}

// changedPart matches ErrConflict, but does not blame another job.
func changedPart(name, how string) error {
	return fault.Permanentf("the run's file %s %s%.0w", name, how, ErrConflict)
}
