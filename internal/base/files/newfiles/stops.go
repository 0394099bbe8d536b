package newfiles

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
)

// Stop returns one stop for several, some of which may be nil. It is nil if all are. A flag answers them all at once, so
// the user has to see each.
func Stop(all ...error) error {
	var texts []string
	for _, err := range all {
		if joined, ok := errors.AsType[stops](err); ok {
			texts = append(texts, joined...)
		} else if err != nil && !slices.Contains(texts, err.Error()) {
			texts = append(texts, err.Error())
		}
	}
	if len(texts) == 0 {
		return nil
	}
	return fault.Stop(stops(texts))
}

type stops []string

func (s stops) Error() string {
	if len(s) == 1 {
		return s[0]
	}
	return "a flag applies to all of the following, so if they need different ones, move some files away for that run: " +
		strings.Join(s, ". Also, ")
}

// stop returns the stop for some findings, or nil. It describes one of each kind.
func (c *chooser) stop(findings []finding) error {
	byDoubt := map[doubt][]finding{}
	for _, f := range findings {
		byDoubt[f.doubt] = append(byDoubt[f.doubt], f)
	}
	if slices.ContainsFunc(c.Outputs, func(o Output) bool { return len(o.Lacks) > 0 }) && !c.Partial {
		delete(byDoubt, divided) // the caller names the runs
	}
	var kinds []error
	for _, d := range slices.Sorted(maps.Keys(byDoubt)) {
		first := byDoubt[d][0]
		var others []string
		for _, f := range byDoubt[d][1:] {
			others = append(others, f.file.Name)
		}
		why, advice := c.explain(first, readersOf(byDoubt[d]))
		if c.Loads && d != repeatedNew && d != copied && d != divided {
			advice = RereadingAdvice + "; otherwise, " + advice
		}
		if len(others) > 0 {
			why += " (likewise " + names(others, namesInErrors) + ")"
		}
		kinds = append(kinds, fmt.Errorf("input %s %s: %s", first.file.Name, why, advice))
	}
	return Stop(kinds...)
}

func readersOf(findings []finding) (readers []ledger.Run) {
	for _, f := range findings {
		if f.evidence.Reader != nil {
			readers = append(readers, *f.evidence.Reader)
		}
	}
	return readers
}

const (
	eitherAdvice = "if the outputs have these rows, run the job once with --adopt, after which such files " +
		"are never read; if they are new rows, run it once with --reread"
	rivalAdvice = "if this is that job under another name, run it once with --adopt, after which such files are never " +
		"read; if it makes other rows, run it once with --reread, and both keep their own positions"
	equalFilesAdvice = "if equal files are usual, add engine.AllowEqualFiles(DATASET) to the job"
	// RereadingAdvice shows the declaration for a source that each run reads.
	RereadingAdvice = "if it is a lookup table that each run reads, add engine.AllowRereading(DATASET) to the job"
)

// explain returns the cause of a doubt, and the ways out. readers have read the changed files.
func (c *chooser) explain(f finding, readers []ledger.Run) (why, advice string) {
	e := f.evidence
	switch f.doubt {
	case otherArguments:
		why, advice = OtherArguments(*e.Other, c.Run)
		return fmt.Sprintf("was consumed for %s %s", f.output, why), advice
	case loadedAgain:
		return fmt.Sprintf("was read by an earlier run, so %s has its rows", f.output),
			"read it with source.OnlyNewFiles(); or run the job once with --adopt, which skips " +
				"such files; or once with --reread, which appends their rows a second time"
	case changed:
		return fmt.Sprintf("has changed since output %s consumed it", f.output), c.changedAdvice(readers)
	case mixed:
		return fmt.Sprintf("may have some rows that %s has consumed, because of a compaction", f.output),
			c.startOver() + "; or run the job once with --adopt, which loses the unread rows of such files; " +
				"or once with --reread, which appends their other rows a second time"
	case repeated:
		return fmt.Sprintf("begins with the content of %s, which %s has consumed", f.was, f.output),
			eitherAdvice + "; if it has both, deliver only the new rows; " + equalFilesAdvice
	case repeatedNew:
		return fmt.Sprintf("begins with the content of %s, which is new too", f.was),
			"if it repeats these rows, move one of the two away; if not, run the job once with --reread; " + equalFilesAdvice
	case copied:
		return CopiedRows(e.Copied)
	case loaded:
		return fmt.Sprintf("was part of the full load of %s by %v", f.output, e.Load.Run), eitherAdvice
	case rival:
		return consumedByRival(e.Rival, f.output), rivalAdvice
	default:
		return fmt.Sprintf("has been consumed by %s, but not by %s", f.output, f.lacking),
			"redo the runs that it lacks, as fletch runs list shows them; or " + c.startOver() + "; " + AdoptLagAdvice
	}
}

// CopiedRows returns the cause and the way out if a part is a copy of rows that the job also finds in another output.
func CopiedRows(other string) (why, advice string) {
	return "is a copy of rows that " + other + " has too", "leave one of the two directories out of the job's input"
}

func consumedByRival(job, output string) string {
	return fmt.Sprintf("is, or equals, a file that job %s has consumed for %s", job, output)
}

// changedAdvice depends on what the new version is, which only the user knows.
func (c *chooser) changedAdvice(readers []ledger.Run) string {
	replace := c.startOver()
	if len(readers) > 0 {
		replace = RedoAdvice(readers) + ", which replaces the old rows; or " + replace
	}
	return "if it takes the place of the old version, " + replace + "; if it has only new rows, run the job once with " +
		"--reread; if it has only the old ones, run it once with --adopt; or restore it, with its modification time " +
		"or version, and deliver any additions as a new file"
}

// OtherArguments says how the arguments of an earlier run differ from a run's, and what the user can do about that.
func OtherArguments(earlier ledger.Arguments, r ledger.Run) (why, advice string) {
	why, declared := "under other arguments", `"FLAG"`
	if changed := earlier.Changed(r); len(changed) > 0 {
		var flags, quoted []string
		for _, name := range changed {
			flags = append(flags, cmp.Or(strings.TrimSuffix("--"+name, "--"), "those without a flag"))
			quoted = append(quoted, strconv.Quote(name))
		}
		why += " (" + names(flags, namesInErrors) + ")"
		declared = strings.Join(quoted, ", ")
	}
	return why, "if these select other rows, give each selection its own name in engine.NewJob, or " + RebuildAdvice +
		"; if not, run the job once with --adopt, which accepts them for good; if they change with every run, add " +
		"job.IgnoreFlags(" + declared + ") to the job"
}

const (
	// RebuildAdvice is the way to exact rows for an incremental job when no redo leads there.
	RebuildAdvice = "rebuild the outputs (--id NEW --rebuild)"
	// RepeatAdvice is the same for a load.
	RepeatAdvice = "repeat all runs with new outputs"
	// AdoptLagAdvice is the last way out for an output that lags.
	AdoptLagAdvice = "or remove that output from the job; or run the job once with --adopt, after which it never gets these rows"
)

func (c *chooser) startOver() string {
	if c.Loads {
		return RepeatAdvice
	}
	return RebuildAdvice
}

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
	return "redo the runs " + names(ids, namedRuns) + " (--id NAME --redo)"
}

// How many files and runs a message names. The end of a long error is cut off, and has the advice.
const namesInErrors, namesInWarnings, namedRuns = 3, 20, 10

// Names lists files for a warning.
func Names(files []string) string { return names(files, namesInWarnings) }

func names(files []string, most int) string {
	text := strings.Join(files[:min(len(files), most)], ", ")
	if len(files) > most {
		text += fmt.Sprintf(" and %d more", len(files)-most)
	}
	return text
}
