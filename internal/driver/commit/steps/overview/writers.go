package overview

import (
	"slices"

	"fletch/report"
)

// Writers returns the runs that have written a file, and of their details only that file. matches gets the index of an
// output, and the name of a file in it.
func Writers(all []report.Run, matches func(output int, name string) bool) (found []report.Run) {
	for i := range all {
		r, hasFile := all[i], false
		r.Inputs, r.Ranges, r.Outputs = nil, nil, slices.Clone(r.Outputs)
		for k := range r.Outputs {
			o := &r.Outputs[k]
			isOther := func(f report.RunFile) bool { return !matches(k, f.Name) }
			o.Files = slices.DeleteFunc(slices.Clone(o.Files), isOther)
			hasFile = hasFile || len(o.Files) > 0
		}
		if hasFile {
			found = append(found, r)
		}
	}
	return found
}
