package decide

import (
	"maps"
	"slices"
	"time"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/runs"
)

// NeedsHistories reports whether a decision depends on Facts.Histories: in a repair, and if the outputs may have
// gaps or different repairs.
func (f *Facts) NeedsHistories() bool {
	digests, hasGaps := map[int64]bool{}, len(f.Gaps) > 0
	for sink, v := range f.Ledgers {
		hasGaps = hasGaps || len(v.Skips) > 0
		if n := &f.Graph.Nodes[sink]; !n.Replaces() && v.Number > 0 {
			digests[v.Repairs] = true
		}
	}
	return f.Graph.Repair() != "" || len(digests) > 1 || hasGaps
}

// warnOfLostRepairs warns of an output that has older rows of a run than another one, as after a restore from a backup.
func (d *decider) warnOfLostRepairs() error {
	for _, n := range d.having(Compute) {
		if d.facts.Histories[n.ID] == nil || n.Replaces() {
			continue
		}
		var lost []ledger.Run
		advice := ""
		for _, e := range d.repairsLackedBy(n) {
			if lost = append(lost, e.Run); e.Repair == plan.Rebuild {
				advice = newfiles.RebuildAdvice
			}
		}
		if len(lost) == 0 {
			continue
		} else if advice == "" {
			advice = newfiles.RedoAdvice(lost)
		}
		d.warn("%s has rows that were repaired in the job's other outputs, as after a restore: %s", n.Sink.Path, advice)
	}
	return nil
}

// repairsLackedBy returns the repairs in other outputs of which a sink still has the earlier rows.
func (d *decider) repairsLackedBy(n *plan.Node) (lacked []*ledger.Entry) {
	written := map[string]int64{} // the time of each run's latest repair, or zero
	oldest := d.facts.Now.UnixNano()
	for _, e := range d.facts.Histories[n.ID].Present() {
		if e.Job == d.graph.Job {
			written[e.ID()], oldest = max(written[e.ID()], e.Repaired), min(oldest, e.Submitted)
		}
	}
	key := ledger.OutputKey(runs.Key(d.graph, n))
	for _, other := range slices.Sorted(maps.Keys(d.facts.Histories)) {
		for _, e := range d.facts.Histories[other].Present() {
			at, has := written[e.ID()]
			isOlder := has && at < e.Repaired || e.Repair == plan.Rebuild && oldest < e.Submitted && !has
			isGap := slices.ContainsFunc(d.Gaps[n.ID], func(g *runs.Gap) bool { return g.ID() == e.ID() })
			// Leaving the sink out of the command may have been on purpose, so that warning ends.
			isForgotten := has && at == 0 && d.facts.Now.Sub(time.Unix(0, e.Repaired)) < gapWarningTime
			if e.Job == d.graph.Job && isOlder && !isGap && (slices.Contains(e.Outputs, key) || isForgotten) {
				lacked = append(lacked, e)
			}
		}
	}
	return lacked
}
