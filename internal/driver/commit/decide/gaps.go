package decide

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/runs"
)

// gapWarningTime is how long a gap causes a warning. Afterwards it is a note, because some can never be closed.
const gapWarningTime = 30 * 24 * time.Hour

// findGaps finds the abandoned runs whose rows the computed outputs lack. It returns an error if the job is a retry of
// one, and later runs may have moved the positions past it, or upserted its keys.
func (d *decider) findGaps() error {
	gaps := slices.Concat(d.facts.Gaps, d.unrecordedGaps())
	for i := range gaps {
		gap := &gaps[i]
		n := gap.Output.SinkIn(d.graph)
		isRetry := gap.ID() == d.spec.ID && d.graph.Repair() == "" && !d.Partial && !d.spec.Finishes
		hasName := func(o *plan.Node) bool { return d.Actions[o.ID] == Skip || len(d.ledgerOf(o).Namesakes) > 0 }
		isPartial := slices.ContainsFunc(d.graph.Sinks(), hasName)
		switch {
		case n == nil || d.Actions[n.ID] != Compute:
		case d.isFilled(n, gap):
			d.Fills = append(d.Fills, gap.Key())
		case isRetry && d.needsRebuild(n, gap):
			return fault.Permanentf("run %s was abandoned, and later runs have skipped its input, so %s lacks its rows: %s",
				gap.ID(), n.Sink.Path, newfiles.RebuildAdvice)
		case isRetry && (isPartial || d.hasSkipped(n, gap)) && (d.graph.OnlyNew() || !n.Appends() && !n.WritesFiles()):
			return fault.Permanentf("run %s was abandoned, and %s lacks its rows: add --%s to write them",
				gap.ID(), n.Sink.Path, cmp.Or(gap.Repair, plan.Redo))
		default:
			d.Gaps[n.ID] = append(d.Gaps[n.ID], gap)
			isStaged := slices.ContainsFunc(d.facts.Runs, func(r *runs.Run) bool { return r.HasStaged(gap.Output.ID) })
			if v := d.facts.Ledgers[n.ID]; isStaged && v != nil && v.Job == "" { // a store completes a first commit
				d.fence(n, gap.Output)
			}
		}
	}
	return nil
}

// unrecordedGaps returns the gaps that only the outputs know: the record may have gone with another output, and a
// restore may have undone a redo.
func (d *decider) unrecordedGaps() (gaps []runs.Gap) {
	for _, n := range d.having(Compute) {
		skips := d.ledgerOf(n).Skips
		for _, id := range slices.Sorted(maps.Keys(skips)) {
			isRecorded := func(g runs.Gap) bool { return g.ID() == id && g.Output.SinkIn(d.graph) == n }
			if slices.ContainsFunc(d.facts.Gaps, isRecorded) {
				continue
			}
			gaps = append(gaps, runs.Gap{
				Name:      id,
				Abandoned: skips[id],
				Output:    runs.Output{Key: runs.Key(d.graph, n), State: runs.Lost},
			})
		}
	}
	return gaps
}

// hasSkipped reports whether an output's position has passed the input of a gap, so that only a repair can fill it.
func (d *decider) hasSkipped(n *plan.Node, gap *runs.Gap) bool {
	return d.ledgerOf(n).Skips.Has(gap.ID())
}

// needsRebuild reports whether an output has skipped a gap that no redo can fill, because no output says what its run
// has read.
func (d *decider) needsRebuild(n *plan.Node, gap *runs.Gap) bool {
	isOrigin := func(e *ledger.Entry) bool { return e.Job == d.graph.Job && e.ID() == gap.ID() }
	isRebuild := func(e *ledger.Entry) bool { return isOrigin(e) && e.Repair == plan.Rebuild }
	canBeRedone := false
	for _, h := range d.facts.Histories {
		canBeRedone = canBeRedone || slices.ContainsFunc(h.Entries, isOrigin) && !slices.ContainsFunc(h.Entries, isRebuild)
	}
	return d.hasSkipped(n, gap) && gap.Repair != plan.Rebuild && !canBeRedone
}

func (d *decider) skipGap(n *plan.Node, gap *runs.Gap) {
	if d.Skips[n.ID] == nil {
		d.Skips[n.ID] = ledger.Skips{}
	}
	d.Skips[n.ID][gap.ID()] = gap.Abandoned
}

// afterGaps returns the position at which an output continues. It skips what abandoned runs have written only to others.
func (d *decider) afterGaps(n *plan.Node, s Source, at string) string {
	for _, gap := range d.Gaps[n.ID] {
		hasRun := func(other *plan.Node) bool {
			return !slices.ContainsFunc(d.Gaps[other.ID], func(g *runs.Gap) bool { return g.Identity == gap.Identity })
		}
		from, to, known := gap.Ranges.Range(s.Node)
		isAtEnd := func(other *plan.Node) bool { return d.ledgerOf(other).Positions[s.Name] == to }
		isBefore := from == at || gap.Repair == plan.Rebuild && slices.ContainsFunc(d.having(Compute), isAtEnd)
		if known && isBefore && slices.ContainsFunc(d.having(Compute), hasRun) {
			if at != to {
				d.skipGap(n, gap)
			}
			at = to
		}
	}
	return at
}

// nameGaps names the gaps that the job does not fill.
func (d *decider) nameGaps() error {
	for _, n := range d.having(Compute) {
		for _, gap := range d.Gaps[n.ID] {
			if d.fills(n, gap) {
				d.Fills = append(d.Fills, gap.Key())
				continue
			}
			if d.hasSkipped(n, gap) || slices.Contains(d.Files.Abandoned, gap.ID()) {
				d.skipGap(n, gap)
			}
			what, advice := "run", "redo it (--id "+gap.ID()+" --redo)"
			if gap.Repair != "" {
				what, advice = fmt.Sprintf("the %s of run", gap.Repair), "repeat that, with --"+string(gap.Repair)
			} else if !gap.Partial && !d.hasSkipped(n, gap) {
				advice = "repeat its command, with its input"
			}
			if d.needsRebuild(n, gap) {
				advice = newfiles.RebuildAdvice
			}
			text := fmt.Sprintf("%s lacks the rows of %s %s, which was abandoned: %s",
				n.Sink.Path, what, gap.ID(), advice)
			if d.facts.Now.Sub(time.Unix(0, gap.Abandoned)) < gapWarningTime {
				d.Warnings = append(d.Warnings, text)
			} else {
				d.Notes = append(d.Notes, text)
			}
		}
	}
	return nil
}

func (d *decider) fills(n *plan.Node, gap *runs.Gap) bool {
	switch repair := d.graph.Repair(); {
	case repair == plan.Rebuild, !d.graph.OnlyNew() && n.Replaces() && n.Sink.CopyOf == "" && d.hasSkipped(n, gap):
		return true
	case repair == plan.Redo, !d.graph.OnlyNew():
		return gap.ID() == d.Run.Name && (gap.Repair == "" || repair != "")
	case gap.Repair != "", d.hasSkipped(n, gap):
		return false
	case gap.ID() == d.Run.Name && !gap.Partial && len(d.Files.Recorded) > 0: // its input may have another name now
		return true
	}
	read := map[string]bool{}
	for _, in := range d.Files.Recorded {
		if in.Use == ledger.Consumed {
			read[in.Name], read[in.Head] = true, in.Head != ""
		}
	}
	isUnread := func(in ledger.Input) bool { return !read[in.Name] && !read[in.Head] }
	isSkipped := func(s Source) bool {
		from, _, known := gap.Ranges.Range(s.Node)
		return known && from != d.Ranges[s.ID].From
	}
	return !slices.ContainsFunc(gap.Inputs, isUnread) && !slices.ContainsFunc(d.facts.Sources, isSkipped)
}

// abandonRepair gives up another run's repair for a rebuild. If that fails too, the gaps remain.
func (d *decider) abandonRepair(other *runs.Run) {
	for _, o := range other.Outputs {
		if n := d.sinks[o.Key]; n != nil && o.Pending() {
			gap := other.Gap(o.Key, d.facts.Now)
			d.Opens, d.Fills = append(d.Opens, gap), append(d.Fills, gap.Key())
			d.giveUp(n, o)
		}
	}
}

// isFilled reports whether an output has the rows of a gap after all: it could not be asked then, or a job with another
// record has read the input since.
func (d *decider) isFilled(n *plan.Node, gap *runs.Gap) bool {
	h := d.facts.Histories[n.ID]
	if has := d.hasCommit(n, gap.Output); has || h == nil {
		return has
	}
	isSince := func(e *ledger.Entry) bool {
		replaces := e.Repair == plan.Rebuild || e.ID() == gap.ID()
		return e.Job == d.graph.Job && replaces && e.Repaired >= gap.Abandoned
	}
	if slices.ContainsFunc(h.Present(), isSince) {
		return true
	}
	if gap.Repair != "" || len(gap.Inputs) == 0 {
		return gap.Repair == "" && !d.graph.OnlyNew() && slices.Contains(d.ledgerOf(n).Runs, gap.Label(d.graph.Job))
	}
	readings := h.Readings(d.graph.Job)
	return !slices.ContainsFunc(gap.Inputs, func(in ledger.Input) bool {
		return !slices.ContainsFunc(readings.ByName[in.Name], (*ledger.Reading).IsRead)
	})
}
