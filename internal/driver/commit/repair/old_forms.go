// Version 1.9 appends to outputs without an entry in their ledger, so a rebuild has to infer what it wrote.

package repair

import (
	"net/url"
	"slices"
	"strings"

	"fletch/internal/base/plan"
)

// unrecordedWriter returns another job that has written to an output with version 1.9, unless it has read the
// same input.
func unrecordedWriter(o *Output, job string) string {
	known := map[string]bool{job: true}
	for _, e := range o.History.Entries {
		if known[e.Job] = true; e.Replaces && !e.Rewrites {
			return ""
		}
	}
	var writers []string
	for _, root := range o.View.Roots {
		known[root.Job] = known[root.Job] || slices.Contains(o.View.Roots, plan.Root{Job: job, Path: root.Path})
		writers = append(writers, root.Job)
	}
	for _, label := range o.View.Runs {
		escaped, _, _ := strings.Cut(label, "/")
		if name, err := url.PathUnescape(escaped); err == nil {
			writers = append(writers, name)
		}
	}
	if i := slices.IndexFunc(writers, func(name string) bool { return !known[name] }); i >= 0 {
		return writers[i]
	}
	return ""
}

// unrecordedPart returns a part that version 1.10 has appended after a recorded one, without an entry or a position. If
// the index has files that no entry names, the part may be made of these, which the rebuild counts instead.
func unrecordedPart(o *Output) string {
	if o.History.Unnamed > 0 {
		return ""
	}
	recorded := map[string]bool{}
	for _, e := range o.History.Entries {
		for _, f := range e.Files {
			recorded[f.Name] = true
		}
	}
	followsEntry := false
	for _, p := range o.View.Parts {
		if followsEntry && !recorded[p.Name] && p.Rows > 0 {
			return p.Name
		}
		followsEntry = followsEntry || recorded[p.Name]
	}
	return ""
}
