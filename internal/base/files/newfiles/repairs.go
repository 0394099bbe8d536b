package newfiles

import (
	"cmp"
	"fmt"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
)

// RebuildAdvice is the way to exact rows when no redo leads there.
const RebuildAdvice = "rebuild the outputs (--id NEW --rebuild)"

// namedRuns is how many runs an error names.
const namedRuns = 10

// RedoAdvice tells the user to redo some runs, the oldest first.
func RedoAdvice(runs []ledger.Run) string {
	var ids []string
	byTime := func(a, b ledger.Run) int { return cmp.Compare(a.Submitted, b.Submitted) }
	for _, r := range slices.SortedStableFunc(slices.Values(runs), byTime) {
		if !slices.Contains(ids, r.ID()) {
			ids = append(ids, r.ID())
		}
	}
	if len(ids) == 1 {
		return "redo the run " + ids[0] + " (--id " + ids[0] + " --redo)"
	}
	return "redo the runs " + names(ids, namedRuns, 0) + " (--id NAME --redo)"
}

// checkStale returns an error if the outputs have rows from parts that the job upstream has since replaced.
func (c *chooser) checkStale() error {
	if len(c.Stale) == 0 {
		return nil
	}
	var readers []ledger.Run
	c.replacements = map[string]bool{}
	for _, s := range c.Stale {
		readers = append(readers, s.Readers...)
		for _, name := range s.Parts {
			c.replacements[name] = true
		}
	}
	first, advice := c.Stale[0], RedoAdvice(readers)
	if i := slices.IndexFunc(c.Stale, func(s *ledger.Stale) bool { return s.Readers == nil }); i >= 0 {
		first, advice = c.Stale[i], RebuildAdvice
	}
	what := fmt.Sprintf("the outputs have rows from parts of %s that a %s has replaced (%v)",
		first.Upstream, first.Repair.Repair, first.Repair.Run)
	if first.Restored {
		what = "the outputs have rows from a repair of " + first.Upstream + " that a restore has undone"
	}
	switch {
	case c.Adopt:
		c.Warnings = append(c.Warnings, what+": --adopt keeps these rows, and skips the new parts")
	case c.Reread:
		c.Warnings = append(c.Warnings, what+": --reread keeps these rows, and also reads the new parts")
	default:
		return fault.Permanentf("%s: %s; or run the job once with --adopt, which keeps the outdated rows", what, advice)
	}
	return nil
}

// isAbandoned reports whether the outputs differ in a file only because its run was abandoned.
func isAbandoned(reader *ledger.Run, lacking []*Output) bool {
	return reader != nil && len(lacking) > 0 &&
		!slices.ContainsFunc(lacking, func(o *Output) bool { return !slices.Contains(o.Gaps, reader.ID()) })
}

// CheckCopies returns an error if a rebuild would read both a file and what an ordinary run takes for its copy.
func CheckCopies(facts Facts, chosen Result) error {
	c := newChooser(facts, Request{})
	for i := range c.Files {
		f := &c.Files[i]
		isKnown := slices.ContainsFunc(f.Evidence, func(e ledger.Evidence) bool { return e.Known })
		for k := 0; k < len(c.Outputs) && !isKnown && chosen.Recorded[i].Use == ledger.Consumed; k++ {
			if found := c.judgeTwins(f, k); found.standing == doubtful && c.byName[found.was] != nil {
				return fault.Permanentf("input %s %s, and the rebuild would read both: move one of them out of the job's input",
					f.Name, found.why)
			}
		}
	}
	return nil
}
