package overview

import (
	"path"
	"slices"

	"fletch/internal/base/files/ledger"
	"fletch/report"
)

// Readers returns the runs that have had an input with a name, and of their details only that input.
func Readers(all []report.Run, name string) []report.Run {
	hasName := func(in report.RunInput) bool { return in.Name == name || slices.Contains(in.OtherNames, name) }
	return having(all, hasName, nil)
}

// ReadersOfMoved is Readers for a file that has moved to a directory which the job does not list.
func ReadersOfMoved(all []report.Run, file ledger.Input) []report.Run {
	return having(all, func(in report.RunInput) bool {
		return in.Bytes == file.Size && in.Version == file.Version && path.Base(in.Name) == path.Base(file.Name)
	}, nil)
}

// Writers returns the runs that have written a file, and of their details only that file. matches gets the index of an
// output, and the name of a file in it.
func Writers(all []report.Run, matches func(output int, name string) bool) []report.Run {
	return having(all, nil, matches)
}

// having returns the runs with an input or a file that matches, and only these details. Nothing matches nil.
func having(all []report.Run, isInput func(report.RunInput) bool, isFile func(int, string) bool) []report.Run {
	found := []report.Run{}
	for i := range all {
		r := all[i]
		r.Ranges, r.Outputs = nil, slices.Clone(r.Outputs)
		r.Inputs = slices.DeleteFunc(slices.Clone(r.Inputs), func(in report.RunInput) bool {
			return isInput == nil || !isInput(in) || in.Use == string(ledger.Skipped) // it belongs to an abandoned run
		})
		matches := len(r.Inputs)
		for k := range r.Outputs {
			isOther := func(f report.RunFile) bool { return isFile == nil || !isFile(k, f.Name) }
			r.Outputs[k].Files = slices.DeleteFunc(slices.Clone(r.Outputs[k].Files), isOther)
			matches += len(r.Outputs[k].Files)
		}
		if matches > 0 {
			found = append(found, r)
		}
	}
	return found
}
