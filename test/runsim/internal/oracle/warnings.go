package oracle

import (
	"slices"
	"strings"
)

// permitted has a phrase of each warning that any command may print. None of them excuses wrong rows.
var permitted = []string{
	// A fault, or another job, holds it up.
	"waiting ",
	"trying again",
	"an attempt failed",
	"functions did not return",
	"could not remove all intermediate data",
	"their temporary files or tables could not be removed",

	// It continues an earlier run, or leaves one alone.
	"this job resumes",
	"a new run needs a new --id",
	"this job completes the commit of",
	"keep other records",
	"reads all that is there now",
	"stays as it is, because another run has replaced it",
	"the partitions that it has replaced stay",
	"leaves out files that its first try did not read",
	"leaves out what has changed since it staged",
	"can't name the files that it leaves out",
	"has staged records that this job does not commit",

	// Its arguments have changed, and may have been a filter.
	"since a run with other arguments",

	// A compaction reads a column that the job has not written yet.
	"no record has the field Channel",

	// It explains what a flag does.
	"--resume has no effect",
	"this run can't be resumed",
	"--recompute does not change the rows",
	"--adopt skips",
	"the job rereads",
	"because they change or delete rows",
}

// Warn records a warning of the command. Besides those above, it may warn about a surprise or missing rows
// in an output that it names, and about a file that it may leave out.
func (t *Try) Warn(text string) *Violation {
	t.Print(text)
	mentions := func(phrase string) bool { return phrase != "" && strings.Contains(text, phrase) }
	namesLoss := mentions("--adopt skips") || mentions("keep other records than")
	if t.GivesUp && namesLoss && strings.Contains(t.run.printed, "whose data is from") {
		t.giveUp(mentions) // the command may complete an earlier run with that flag, and then fail
	}
	if t.Limited && mentions("reads all that is there now") {
		t.limitResumed()
	}
	if t.warnOfRepair(text) || slices.ContainsFunc(permitted, mentions) {
		return nil
	}
	justified := false
	for _, name := range t.Outputs {
		if p := t.model.place(name); p.surprise != 0 && mentions(name) {
			p.warned, justified = true, true
		}
	}
	justified = justified || mentions("lacks the rows of") && t.namesMissingRow(mentions)
	for r, s := range t.source.stored {
		justified = justified || mentions(s.File) && (t.GivesUp || t.source.appeared[r] > t.run.began)
	}
	if justified {
		return nil
	}
	return &Violation{Kind: Noisy, Detail: text}
}

// namesMissingRow reports whether a named output lacks a row that another one has.
func (t *Try) namesMissingRow(named func(output string) bool) bool {
	for _, name := range t.Outputs {
		lacks := func(r Row) bool { return !t.model.Has(name, r) }
		isAhead := func(other string) bool { return slices.ContainsFunc(t.model.place(other).rows(), lacks) }
		if named(name) && slices.ContainsFunc(t.Outputs, isAhead) {
			return true
		}
	}
	return false
}

func (t *Try) giveUp(named func(file string) bool) {
	for _, name := range t.Outputs {
		output := t.model.place(name)
		for _, r := range t.leftOut(output) {
			output.givenUp[r] = named(t.source.stored[r].File)
		}
	}
}
