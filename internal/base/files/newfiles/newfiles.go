// Package newfiles is the part of decide.Decide that says which listed files an incremental job reads. It is pure. It
// is a package of its own because jobinput.Splits needs it too.
package newfiles

import (
	"cmp"
	"maps"
	"slices"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
)

// Facts is what a listing has found.
type Facts struct {
	Outputs []Output
	// Files are those that some output has not consumed as they are now.
	Files []File
	// Roots are the directories that were listed.
	Roots []string
	// Unnamed counts further files, which only AdoptsAll allows.
	Unnamed int
	// Stale and Marks are the results of ledger.Position.FindStale for all outputs.
	Stale []*ledger.Stale
	Marks []consumed.Entry
}

func (f *Facts) byName() map[string]*File {
	files := make(map[string]*File, len(f.Files))
	for i := range f.Files {
		files[f.Files[i].Name] = &f.Files[i]
	}
	return files
}

func (f *Facts) gone() map[string]bool {
	gone := map[string]bool{}
	for i := range f.Files {
		for _, e := range f.Files[i].Evidence {
			for _, twin := range e.Twins {
				gone[twin.Name] = twin.Gone
			}
		}
	}
	return gone
}

// Output is an output of the job.
type Output struct {
	*ledger.View
	Key    string          // as in ledger.Run.Outputs
	Missed []*ledger.Entry // see ledger.Position.Missed
	// Extends and Damage are those of ledger.Position.
	Extends bool
	Damage  error
	Upserts bool
	// Done says that an earlier try has published or staged it.
	Done bool
	// Continues is the job whose position this one has adopted, if any.
	Continues string
	// Gaps has the IDs of the abandoned runs whose rows it lacks.
	Gaps []string
}

// File is a listed file.
type File struct {
	ledger.Input
	Evidence []ledger.Evidence // by output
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
	// Pinned limits the job to the original files.
	Pinned bool
}

// RequestOf returns the request of a run's first try.
func RequestOf(g *plan.Graph) Request {
	run := cmp.Or(g.Run, &plan.RunSpec{})
	return Request{Adopt: g.Adopt, Reread: run.Reread, Limit: Limit{Files: run.MaxFiles, Bytes: run.MaxBytes}}
}

// Result says what the job does.
type Result struct {
	// Recorded has the files that the job adds to its position, with their use, by their index in Facts.Files. It
	// leaves the others for later runs.
	Recorded map[int]ledger.Input
	// Apart is that of ledger.Proposal.
	Apart []string
	// Abandoned has the IDs of the abandoned runs whose files the job skips.
	Abandoned       []string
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
	for i := range r.Recorded {
		recorded[facts.Files[i].Name] = true
	}
	for _, o := range facts.Outputs {
		entries = append(entries, o.LoadMarks(func(name string) bool { return recorded[name] })...)
	}
	for _, s := range facts.Stale { // a flag has answered the stop
		entries = append(entries, s.Accepted())
	}
	if len(r.Recorded) > 0 {
		entries = append(entries, facts.Marks...)
	}
	traced := map[*ledger.Lineage]bool{nil: true}
	for _, i := range slices.Sorted(maps.Keys(r.Recorded)) {
		entries = append(entries, facts.Files[i].Entry())
		for _, e := range facts.Files[i].Evidence {
			if entries = append(entries, e.Marks...); r.Recorded[i].Use == ledger.Consumed {
				entries = append(entries, e.ReadMarks...)
			}
			if !traced[e.Lineage] {
				entries, traced[e.Lineage] = append(entries, e.Lineage.Marks...), true
			}
		}
	}
	return entries
}

// Origins returns those of the job's ledger.Entry.
func (r Result) Origins(facts Facts) (origins []string) {
	traced := map[*ledger.Lineage]bool{nil: true}
	for i, in := range r.Recorded {
		for _, e := range facts.Files[i].Evidence {
			if in.Use == ledger.Consumed && !traced[e.Lineage] {
				origins, traced[e.Lineage] = append(origins, e.Lineage.Origins...), true
			}
		}
	}
	return ledger.SampleOrigins(origins)
}

// AdoptsAll reports whether --adopt applies to all present files, because no output has a position to compare them
// with.
func AdoptsAll(outputs []Output) bool {
	return !slices.ContainsFunc(outputs, func(o Output) bool {
		return o.Done || o.whyBlind() == "" && (o.Extends || len(o.Loads) > 0)
	})
}

// whyBlind says why an output may have the rows of any file. It is empty if its ledger can be trusted.
func (o *Output) whyBlind() string {
	switch {
	case o.Damage != nil:
		return o.Damage.Error()
	case o.Lost:
		return "it has lost its list of consumed files"
	case o.Untracked && !o.Upserts && o.Extends:
		return "a full load has not recorded its files"
	case o.Untracked && !o.Upserts:
		return "it has rows but no list of consumed files"
	}
	return ""
}

// chooser holds the state of one call of Choose.
type chooser struct {
	Facts
	Request
	Result
	partial bool // some outputs are done
	copied  bool // see looksCopied
	byName  map[string]*File
	gone    map[string]bool   // by the name of a twin
	claimed []map[string]bool // by output: the vanished files that a listed one stands for
	// replacements has the parts that stand for stale rows.
	replacements map[string]bool

	adopted, moved, reread, alike []string
}

// Choose returns what the job reads and records, or an error if that could lose or double rows.
func Choose(facts Facts, request Request) (Result, error) {
	c := newChooser(facts, request)
	if err := cmp.Or(c.checkBlind(), c.checkStale(), c.checkRestored()); err != nil {
		return Result{}, err
	}
	var stopped []finding
	adoptsAll := c.Adopt && AdoptsAll(c.Outputs)
	for i := range c.Files {
		if adoptsAll {
			c.record(i, ledger.Adopted, "")
		} else if f := c.judge(&c.Files[i]); !c.act(i, f) {
			stopped = append(stopped, f)
		}
	}
	if len(stopped) > 0 {
		return Result{}, stop(stopped)
	}
	c.report()
	return c.Result, nil
}

func newChooser(facts Facts, request Request) *chooser {
	c := &chooser{Facts: facts, Request: request, Recorded: map[int]ledger.Input{}}
	c.copied, c.byName, c.gone = looksCopied(c.Files), facts.byName(), facts.gone()
	for _, o := range c.Outputs {
		c.claimed, c.partial = append(c.claimed, map[string]bool{}), c.partial || o.Done
	}
	return c
}

// act does what a finding calls for, and returns false if the job has to stop.
func (c *chooser) act(i int, f finding) bool {
	file := &c.Files[i]
	switch {
	case f.standing == present:
		c.record(i, ledger.Moved, f.was)
	case f.standing == abandoned:
		c.record(i, ledger.Skipped, f.was)
		if id := f.redo.ID(); !slices.Contains(c.Abandoned, id) {
			c.Abandoned = append(c.Abandoned, id)
		}
	case c.Adopt && c.replacements[file.Name]:
		c.record(i, ledger.Skipped, f.was)
	case f.standing == absent, f.standing == doubtful && c.partial && file.Original:
		c.read(i, f)
	case c.Adopt:
		c.record(i, ledger.Adopted, f.was)
	case c.Reread && f.standing == doubtful:
		c.read(i, f)
	default: // half a commit is completed first, and the next run asks about the other files
		return c.partial && !file.Original && f.standing == doubtful
	}
	return true
}

// read reads a file, unless it is left for a later run. After half a commit, the other outputs decide that.
func (c *chooser) read(i int, f finding) {
	file := &c.Files[i]
	if c.partial && !file.Original && !c.isInDone(file) {
		return
	}
	if !c.partial && (c.Pinned && !file.Original || file.Deferred || !c.Limit.Takes(file.Size)) {
		return
	}
	c.record(i, ledger.Consumed, "")
	for _, e := range file.Evidence {
		other := e.Rival
		if other == "" && e.Load != nil && f.standing == doubtful {
			other = e.Load.Job
		}
		if other != "" && !slices.Contains(c.Apart, other) {
			c.Apart = append(c.Apart, other)
		}
	}
	if f.standing == doubtful {
		c.reread = append(c.reread, file.Name)
	} else if f.was != "" {
		c.alike = append(c.alike, file.Name+" (like "+f.was+")")
	}
}

func (c *chooser) record(i int, use ledger.Use, was string) {
	in := c.Files[i].Input
	in.Use, in.Was = use, was
	if c.Recorded[i] = in; use == ledger.Adopted {
		c.adopted = append(c.adopted, in.Name)
	} else if use == ledger.Moved {
		c.moved = append(c.moved, in.Name)
	}
}

// Limit limits the new files that a job reads. Zero is no limit.
type Limit struct {
	Files, Bytes int64

	files, bytes int64
	reached      bool // no later file is taken, even a small one
}

// Takes reports whether the job reads the next file. It always reads the first, or a large one would stop all runs.
func (l *Limit) Takes(size int64) bool {
	beyond := l.Files > 0 && l.files >= l.Files || l.Bytes > 0 && size > l.Bytes-l.bytes
	if l.reached = l.reached || l.files > 0 && beyond; !l.reached {
		l.files, l.bytes = l.files+1, l.bytes+size
	}
	return !l.reached
}
