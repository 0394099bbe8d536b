package runsim

import (
	"regexp"
	"slices"

	"fletch/test/runsim/internal/oracle"
)

// The messages with which a repair stops for good.
var (
	inexact    = phrase(`so nothing has changed`)
	unknownRun = phrase(`there is nothing to redo|the outputs have no run`)
)

// refusals has each reason why a repair can't be exact, with the events that justify it.
var refusals = []struct {
	phrase  *regexp.Regexp
	reasons []string
}{
	{phrase(`an input is gone`), slices.Concat(movedFiles, []string{"expire", "dated"})},
	{phrase(`has compacted its files|is no longer part of the output`), []string{compactJob}},
	{phrase(`some of the run's rows were deleted`), []string{"truncate"}},
	{phrase(`has replaced all rows of`), []string{"rebuild", "use-rebuild"}},
	{phrase(`has replaced its outputs|(been|were) replaced since|input of a later night`), []string{"replace"}},
	{phrase(`also has rows of job`), []string{secondJob, siblingJob}},
	{phrase(`has the rows of \S+ from run`), append([]string{"fill-output"}, changedOutputs...)},
	{phrase(`the table was replaced since`), changedOutputs},
	{phrase(`an input is gone.*/part-`), changedOutputs},
	{phrase(`compacted or rebuilt since`), []string{compactJob, "rebuild", "use-rebuild"}},
	{phrase(`is no longer part of the table`), []string{"optimize", "truncate"}},
	{phrase(`may have changed or deleted rows that the run has read`), []string{"truncate", "rollback", "rebuild", "use-rebuild"}},
	{phrase(`these are the arguments of run`), changedCommand},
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
