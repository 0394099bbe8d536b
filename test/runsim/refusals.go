package runsim

import (
	"regexp"
	"slices"

	"fletch/test/runsim/internal/oracle"
)

// The messages with which a repair stops for good.
var (
	inexact    = phrase(`so nothing has changed|it is unclear which run|whose rows the redo may double`)
	unknownRun = phrase(`there is nothing to redo|the outputs have no run`)
)

// refusals has each reason why a repair can't be exact, with the events that justify it.
var refusals = []struct {
	phrase  *regexp.Regexp
	reasons []string
}{
	{phrase(`an input is gone`), slices.Concat(movedFiles, []string{"expire", "dated", "move-aside"})},
	{phrase(`has compacted its files|is no longer part of the output|was deleted or moved`), []string{compactJob}},
	{phrase(`some of the run's rows were deleted`), []string{"truncate"}},
	{phrase(`has replaced all rows of`), append([]string{"replace"}, rebuilds...)},
	{phrase(`has replaced its outputs|(been|were) replaced since|input of a later night`), []string{"replace"}},
	{phrase(`has been replaced since`), rebuilds},
	{phrase(`also has rows of job`), []string{secondJob, siblingJob}},
	{phrase(`has the rows of \S+ from run|it was a rebuild`),
		slices.Concat(changedOutputs, abandonments, []string{"fill-output"})},
	{phrase(`the table was replaced since|it has no version`), changedOutputs},
	{phrase(`an input is gone.*/part-`), changedOutputs},
	{phrase(`compacted or rebuilt since`), slices.Concat(rebuilds, changedOutputs, []string{compactJob})},
	{phrase(`is no longer part of the table`), []string{"optimize", "truncate"}},
	{phrase(`deleted rows that the run has read`), append([]string{"truncate", "rollback"}, rebuilds...)},
	{phrase(`these are the arguments of run|it is unclear which run`), changedCommand},
	{phrase(`has adopted`), []string{"use-adopt"}},
	{phrase(`has lost its record|does not know all inputs`), []string{"vacuum"}},
}

// checkRefusal ends the command of a repair that has refused. It must have a reason, and must have changed nothing.
func (p *process) checkRefusal() {
	w, message := p.world, p.err.Error()
	justified := false
	switch {
	case unknownRun.MatchString(message):
		justified = !p.hadRun || w.happened("vacuum", "replace")
	case inexact.MatchString(message):
		for _, r := range refusals {
			justified = justified || r.phrase.MatchString(message) && w.happened(r.reasons...)
		}
	default:
		return
	}
	if !justified {
		w.report(&oracle.Violation{Kind: oracle.Refused, Detail: message})
	}
	p.command.done, p.command.refused = true, true
	w.report(p.try.Refuse())
}

// handiwork matches advice to create or remove one of Fletch's hidden files.
var handiwork = phrase(`(?:[:;,]|and|or) (?:create|remove|delete) (?:the \w+ )?\S*/[._][^\s:]*(?:$|\s)`)

func (p *process) checkMessage(text string) {
	if handiwork.MatchString(text) {
		p.world.report(&oracle.Violation{Kind: oracle.Noisy, Detail: text})
	}
}
