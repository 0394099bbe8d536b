// Package newfiles is the part of decide.Decide that says which listed files a tracked run reads. It is pure. The rules:
// docs/internals/runs.md.
package newfiles

import (
	"fmt"
	"maps"
	"slices"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
)

// Facts is what a listing has found.
type Facts struct {
	Run     ledger.Run
	Outputs []Output // that the run computes and tracks
	// Files are those of the tracked sources. An incremental run leaves out what all outputs have consumed as it is now.
	Files []File
	// Lookups has the names of the other sources' files.
	Lookups map[string]bool
	// Roots are the directories that were listed.
	Roots []string
	// Stale has the rows whose parts another job has replaced. Seen has the marks which say that there are no others.
	Stale []*ledger.Stale
	Seen  []consumed.Entry
}

// Output is an output of the job.
type Output struct {
	*ledger.View
	// Extends and Damage are those of ledger.Position.
	Extends bool
	Damage  error
	Upserts bool
	// Continues is the job whose position this one would take over, if any. Shared is a file that both read.
	Continues, Shared string
	// Unsampled has the consumed files without a fingerprint. Those that are listed are among Facts.Files.
	Unsampled ledger.Unsampled
	// Unconsumed has the files of the job's own untracked loads that the position lacks.
	Unconsumed []string
}

// File is a listed file.
type File struct {
	ledger.Input
	Source   int               // the first node that lists it
	Evidence []ledger.Evidence // by output
	// Repeats is another new file that it begins with, if any.
	Repeats string
	// MayRepeat is plan.Input.EqualFiles of its source.
	MayRepeat bool
	// Original says that the run's first try was going to read it.
	Original bool
	// Deferred says that it has no fingerprint, because the run won't read it.
	Deferred bool
}

// HasEvidence reports whether anything suggests that an output has the file's rows.
func (f File) HasEvidence() bool {
	return slices.ContainsFunc(f.Evidence, func(e ledger.Evidence) bool { return !e.IsEmpty() })
}

// Request is what the command asks for.
type Request struct {
	Adopt, Reread bool
	Limit         Limit
	// Loads says that the run is not incremental, so it skips a consumed file only with Adopt.
	Loads bool
	// Pinned limits the run to its original files. Partial says that other outputs already have exactly these.
	Pinned, Partial bool
}

// RequestOf returns the request of a run's first try.
func RequestOf(g *plan.Graph) Request {
	return Request{
		Adopt:  g.Adopt,
		Reread: g.Run.Reread,
		Limit:  Limit{Files: g.Run.MaxFiles, Bytes: g.Run.MaxBytes},
		Loads:  !g.OnlyNew(),
	}
}

// Result says what the job does.
type Result struct {
	// Recorded has the files that the job adds to its position, with their use, by their index in Facts.Files.
	Recorded map[int]ledger.Input
	// Waiting has the indexes of the new files that it leaves for later runs.
	Waiting map[int]bool
	// Apart is that of ledger.Proposal, and Accepted has the arguments that become equivalent to the run's.
	Apart    []string
	Accepted []ledger.Arguments

	Warnings, Notes []string
}

// Inputs returns the recorded files in their order.
func (r Result) Inputs() (inputs []ledger.Input) {
	for _, i := range slices.Sorted(maps.Keys(r.Recorded)) {
		inputs = append(inputs, r.Recorded[i])
	}
	return inputs
}

// Entries returns what the job adds to the index of each output.
func (r Result) Entries(facts Facts) (entries []consumed.Entry) {
	recorded := map[string]bool{}
	for _, in := range r.Inputs() {
		recorded[in.Name] = true
		entries = append(entries, ledger.Record(in, facts.Run)...)
	}
	for _, o := range facts.Outputs {
		entries = append(entries, o.LoadMarks(func(name string) bool { return recorded[name] })...)
	}
	for _, s := range facts.Stale { // a flag has answered the stop
		entries = append(entries, s.Accepted...)
	}
	if len(entries) > 0 {
		entries = append(entries, facts.Seen...)
	}
	return entries
}

// chooser holds the state of one call of Choose.
type chooser struct {
	Facts
	Request
	Result
	// adoptsAll says that --adopt applies to all new files, because no output can say which of them it has.
	adoptsAll bool
	undone    undoneFiles
	repeated  map[string]bool // the names of the new files that others begin with

	adopted, moved, reread []string // for the report
}

// Choose returns what the job reads and records, or a stop.
func Choose(facts Facts, request Request) (Result, error) {
	c := &chooser{Facts: facts, Request: request, Recorded: map[int]ledger.Input{}, Waiting: map[int]bool{}}
	c.undone, c.repeated = undoneFilesOf(c.Outputs), map[string]bool{}
	for _, f := range c.Files {
		c.repeated[f.Repeats] = true
	}
	ofOutputs := Stop(c.checkName(), c.checkEvidence(), c.checkStale(), c.checkRestored())
	var doubts []finding
	for i := range c.Files {
		if f := c.judge(&c.Files[i]); !c.act(i, f) && f.doubt != stale {
			doubts = append(doubts, f)
		}
	}
	if err := Stop(ofOutputs, c.stop(doubts)); err != nil {
		return Result{}, err
	}
	if err := c.checkSkippedSources(); err != nil {
		return Result{}, err
	}
	c.report()
	return c.Result, nil
}

// act does what a finding calls for, and returns false if the job has to stop.
func (c *chooser) act(i int, f finding) bool {
	file := &c.Files[i]
	switch {
	case f.doubt == none && f.consumed:
		c.skip(i, f)
	case c.Partial && !file.Original:
		c.Waiting[i] = true
	case c.Partial && !f.doubt.mayDouble():
		c.record(i, ledger.Consumed, "")
	case f.doubt == none && !c.adoptsAll:
		c.readIfDue(i)
	case c.Adopt:
		c.adopt(i, f)
	case c.Reread && f.doubt != divided:
		c.rereadFile(i)
	default:
		return false
	}
	return true
}

// skip records a consumed file only if the position lacks its name or its fingerprint.
func (c *chooser) skip(i int, f finding) {
	file := &c.Files[i]
	isUnsampled := func(o Output) bool { return o.Unsampled.Has(file.Name) }
	switch {
	case slices.ContainsFunc(file.Evidence, func(e ledger.Evidence) bool { return !e.Same }):
		c.record(i, ledger.Moved, f.was)
		c.moved = append(c.moved, file.Name)
	case slices.ContainsFunc(c.Outputs, isUnsampled):
		c.record(i, ledger.Adopted, "")
	}
}

// readIfDue reads a new file, unless it is left for a later run. What a restore has undone is never left, because only
// this run looks for it. Nor is the original of a copy, which would then count as the copy.
func (c *chooser) readIfDue(i int) {
	file := &c.Files[i]
	isLate := c.Pinned && !file.Original
	mustRead := c.undone.has(file.Input) || c.repeated[file.Name]
	if !mustRead && (isLate || file.Deferred || !c.Limit.Takes(file.Size)) {
		c.Waiting[i] = true
		return
	}
	c.record(i, ledger.Consumed, "")
}

func (c *chooser) adopt(i int, f finding) {
	file := &c.Files[i]
	for _, e := range file.Evidence {
		if e.Other != nil && !c.Loads {
			c.Accepted = append(c.Accepted, *e.Other)
		}
	}
	switch f.doubt {
	case otherArguments:
		c.skip(i, f)
		return
	case loadedAgain:
		c.skip(i, f)
	case stale:
		c.record(i, ledger.Skipped, "")
	default:
		if f.was == ledger.UnnamedFile { // or such files would count as copies of each other
			f.was = ""
		}
		c.record(i, ledger.Adopted, f.was)
	}
	c.adopted = append(c.adopted, file.Name)
}

// rereadFile reads a doubtful file whatever the limit is, because the flag answers the stop only once.
func (c *chooser) rereadFile(i int) {
	file := &c.Files[i]
	c.record(i, ledger.Consumed, "")
	c.reread = append(c.reread, file.Name)
	for _, e := range file.Evidence {
		other := e.Rival
		if other == "" && e.Load != nil {
			other = e.Load.Job
		}
		if other != "" && !slices.Contains(c.Apart, other) {
			c.Apart = append(c.Apart, other)
		}
	}
}

func (c *chooser) record(i int, use ledger.Use, was string) {
	in := c.Files[i].Input
	in.Use, in.Was = use, was
	c.Recorded[i] = in
}

// report names the files that were not simply read.
func (c *chooser) report() {
	say := func(to *[]string, files []string, text string) {
		if len(files) > 0 {
			*to = append(*to, fmt.Sprintf(text, Names(files)))
		}
	}
	say(&c.Warnings, c.adopted, "--adopt skips %s: any of their rows that an output lacks stay missing")
	say(&c.Warnings, c.reread, "the job rereads %s: any of their rows that an output has are written again")
	say(&c.Notes, c.moved, "consumed files were moved or compacted, and are not read again: %s")
	if len(c.Accepted) > 0 {
		c.Warnings = append(c.Warnings, "--adopt skips the files that runs with other arguments have consumed, now and later")
	}
	for _, o := range c.Outputs {
		if o.Continues != "" {
			const text = "--adopt skips all files that job %s consumes for %s, now and later"
			c.Warnings = append(c.Warnings, fmt.Sprintf(text, o.Continues, o.Name))
		}
	}
}
