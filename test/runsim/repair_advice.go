package runsim

import (
	"slices"
	"strings"

	"fletch/test/runsim/internal/oracle"
)

// repairing has the advice to repair. The user follows it only if the pipeline has the trait "repairs".
var repairing = []remedy{
	{"repeat-repair", phrase(`\(--id (\S+) --(redo|rebuild)\), or`), repairVerbs, (*stop).repeatRepair},
	{"close-gap", phrase(`run (\S+) was abandoned, .* add --(redo|rebuild)`), abandonments, (*stop).repeatRepair},
	{"rename-rebuild", phrase(`give the rebuild a new name`), []string{"redo", "use-redo"}, (*stop).renameRebuild},
	{"use-redo", phrase(`redo the runs? ([^(]+) \(--id `), slices.Concat(lostState, repairVerbs), (*stop).redoRuns},
	{"use-rebuild", phrase(`rebuild the outputs`), inexactRows, (*stop).rebuildOutputs},
}

var (
	abandoning = remedy{"use-abandon", phrase(`runs abandon --id ([^ )]+)`), nil, (*stop).abandonRun}

	repairVerbs  = []string{"redo", "rebuild", "use-redo", "use-rebuild", "close-gap"}
	rebuilds     = []string{"rebuild", "use-rebuild"}
	abandonments = []string{"abandon", "use-abandon"}
	inexactRows  = slices.Concat(mixedRows, repairVerbs, []string{"vacuum"})
)

// repairBy insists on a repair that a message has advised, and reports whether it has succeeded.
func (w *world) repairBy(c *command) bool {
	if err := w.pursue(w.invoke(c, nil), slices.Concat(detours, fixes, []remedy{abandoning})); err != nil {
		w.report(&oracle.Violation{Kind: oracle.Stuck, Detail: err.Error()})
	}
	return !c.refused
}

func (s *stop) repeatRepair() func() {
	return func() { s.repairRuns(s.match[1], oracle.Repair(s.match[2])) }
}

func (s *stop) redoRuns() func() {
	if !isRepaired(s.setup) {
		return nil
	}
	return func() { s.repairRuns(s.match[1], oracle.Redo) }
}

// repairRuns repairs the runs of a list in a message. If one is refused, it rebuilds, as the refusal advises.
func (s *stop) repairRuns(list string, repair oracle.Repair) {
	list, _, _ = strings.Cut(list, " and ")
	for run := range strings.SplitSeq(list, ", ") {
		if s.settled = s.repairBy(s.repairOf(run, repair)); !s.settled {
			s.rebuildOutputs()()
			return
		}
	}
}

// rebuildOutputs gives the job new outputs if the rebuild is refused, as that advises.
func (s *stop) rebuildOutputs() func() {
	if !isRepaired(s.setup) {
		return nil
	}
	return func() {
		s.facts = append(s.facts, "use-rebuild")
		if c := s.rebuildOf(s.next.job); c != nil && s.repairBy(c) {
			s.settled = true
			return
		}
		s.facts = append(s.facts, "start-over")
		s.startOver()()
	}
}

func (s *stop) renameRebuild() func() {
	return func() {
		s.next.done = true
		s.rebuildOutputs()()
	}
}

// completeRepair follows the advice of a refusal: it repeats the command without its flag, or else abandons the repair.
func (w *world) completeRepair(in invocation, refusal error) {
	if !strings.Contains(refusal.Error(), "repeating the command without --") {
		return
	}
	w.logf("  the user leaves out --%s", in.repair)
	in.command = &command{job: in.job, night: in.night, name: in.name, retries: w.ownerOf(in.name)}
	if w.try(in) != nil {
		w.facts = append(w.facts, "use-abandon")
		w.giveUpRun(in.name, nil) //nolint:errcheck // the try may have failed after it had completed the commit
	}
}

func (s *stop) abandonRun() func() {
	if !isRepaired(s.setup) {
		return nil
	}
	return func() { s.settled = s.giveUpRun(s.match[1], nil) == nil }
}

var gapWarning = phrase(`lacks the rows of (?:the (\w+) of )?run (\S+), which was abandoned: (redo it|repeat|rebuild)`)

// closeGaps follows the warnings about abandoned runs that a command has printed. The next night must not repeat those
// whose advice has succeeded.
func (w *world) closeGaps(c *command) {
	var closed []string
	for _, match := range gapWarning.FindAllStringSubmatch(c.warnings, -1) {
		repair, run := oracle.Repair(match[1]), match[2]
		w.logf("  the user closes the gap of %s", run)
		w.facts = append(w.facts, "close-gap")
		if match[3] == "redo it" {
			repair = oracle.Redo
		}
		if match[3] == "rebuild" {
			if !w.happened(slices.Concat(changedOutputs, rebuilds)...) {
				w.report(&oracle.Violation{Kind: oracle.Noisy, Detail: match[0]})
			}
			if w.repairBy(w.rebuildOf(c.job)) {
				closed = append(closed, match[0])
			}
		} else if repair == "" {
			w.insist(w.invoke(w.ownerOf(run), nil), "")
		} else if w.repairBy(w.repairOf(run, repair)) {
			closed = append(closed, match[0])
		}
	}
	if len(closed) == 0 {
		return
	}
	w.night(nil)
	next := w.commandFor(c.job, w.supplier.night)
	w.insist(w.invoke(next, nil), "")
	if slices.ContainsFunc(closed, func(warning string) bool { return strings.Contains(next.warnings, warning) }) {
		w.report(&oracle.Violation{Kind: oracle.Noisy, Detail: next.warnings})
	}
}
