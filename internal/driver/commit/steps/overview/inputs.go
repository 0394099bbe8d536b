package overview

import (
	"slices"

	"fletch/internal/base/files/ledger"
	"fletch/internal/driver/commit/runs"
	"fletch/report"
)

// version identifies the contents that a file has had.
type version struct{ name, version string }

// moves has the other names of the files that outputs account for.
type moves map[version][]string

func movesIn(f *Facts) moves {
	all := moves{}
	for i := range f.Outputs {
		if h := f.Outputs[i].History; h != nil {
			for _, reading := range h.Readings(f.Graph.Job).All {
				all.add(reading)
			}
		}
	}
	return all
}

func (m moves) add(r *ledger.Reading) {
	key := version{r.Name, r.Version}
	names := m[key]
	for _, other := range r.Names {
		if other.Name != r.Name && !slices.Contains(names, other.Name) {
			names = append(names, other.Name)
		}
	}
	m[key] = names
}

// addDetails adds the run's inputs and files to its description.
func (r *run) addDetails(out *report.Run, moves moves) {
	seen := map[version]bool{}
	for _, in := range r.inputs() {
		key := version{in.Name, in.Version}
		// A run that has only noticed a move leaves the file to the one that has read it.
		if names, isOwn := moves[key]; !seen[key] && (isOwn || in.Use != ledger.Moved) {
			described := Input(in)
			described.OtherNames, seen[key] = names, true
			out.Inputs = append(out.Inputs, described)
		}
	}
	for i, t := range r.traces {
		for _, e := range t.entries {
			out.Ranges = appendRanges(out.Ranges, e)
			for _, f := range e.Files {
				if f.Name != "" {
					out.Outputs[i].Files = append(out.Outputs[i].Files, report.RunFile{Name: f.Name, Rows: f.Rows})
				}
			}
		}
	}
	if slices.ContainsFunc(r.entries(), func(e *ledger.Entry) bool { return e.Unlisted }) {
		out.Notes = append(out.Notes, "it has read too many files to record their names")
	} else if r.submitted == 0 {
		out.Notes = append(out.Notes, "only its name is stored: it has no entry in the ledger, or its outputs were replaced")
	}
}

// inputs may return a file several times.
func (r *run) inputs() (all []ledger.Input) {
	for _, e := range r.entries() {
		all = append(all, e.Inputs...)
	}
	return append(all, StagedInputs(r.recorded)...)
}

// StagedInputs returns the inputs of a run whose commit is unfinished. r may be nil.
func StagedInputs(r *runs.Run) []ledger.Input {
	if !r.IsPending() {
		return nil
	}
	inputs, _ := ledger.DecodeInputs(r.Inputs) //nolint:errcheck // a record may lack them
	return inputs
}

// Input describes an input of a ledger.
func Input(in ledger.Input) report.RunInput {
	out := report.RunInput{Name: in.Name, Bytes: in.Size, Version: in.Version}
	if in.Use != ledger.Loaded {
		out.Use = string(in.Use)
	}
	return out
}

func appendRanges(ranges []report.RunRange, e *ledger.Entry) []report.RunRange {
	for _, a := range e.Ranges {
		if r := report.RunRange(a); r.From != r.To && !slices.Contains(ranges, r) {
			ranges = append(ranges, r)
		}
	}
	return ranges
}
