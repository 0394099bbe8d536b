package ledger

import (
	"cmp"
	"context"
	"encoding/json"
	"path"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// Proposal is an entry before its commit, without its number, inputs and files.
type Proposal struct {
	Entry
	// Seen is the number of the latest entry when the try decided what to do, or Unseen.
	Seen int64 `json:"seen"`
	// Plain says that the run has neither a name nor a position, and only must not overwrite a later one.
	Plain bool `json:"plain,omitempty"`
	// Restores is that of its view.
	Restores int64 `json:"restores,omitempty"`
	// Retry says that the run's first try was before that.
	Retry bool `json:"retry,omitempty"`
	// Upserts says that its rows overwrite those with the same keys.
	Upserts bool `json:"upserts,omitempty"`
	// Partitions is plan.Location.ReplacesPartitions. It is here because another job may complete the commit.
	Partitions bool `json:"partitions,omitempty"`
	// ErasesOthers is that of plan.Removal.
	ErasesOthers bool `json:"erases_others,omitempty"`
	// Apart names the jobs that make other rows from the same files.
	Apart []string `json:"apart,omitempty"`
	// Accepts has the salts of the arguments that select the same rows as the run's.
	Accepts []consumed.Salt `json:"accepts,omitempty"`
}

// Unseen is Proposal.Seen of a job that has not looked at the ledger, because it commits whatever that says.
const Unseen = -1

// Encode returns the value of plan.Update.Entry.
func (p Proposal) Encode() string {
	text, err := json.Marshal(p)
	if err != nil {
		panic(err) // strings and numbers always encode
	}
	return string(text)
}

// Commit computes the state of an output after a commit. The publisher calls Begin, applies Index, adds its parts to
// Manifest, calls Finish, stores the pages, and then the manifest. The output must not have changed by then.
type Commit struct {
	Manifest manifest.Manifest
	Index    *consumed.Change // nil if the index stays as it is
	// Run is zero if the commit adds no entry. If it has a removal, the publisher makes that too.
	Run plan.RunCommit

	ledger   *Ledger   // that the commit continues
	proposal *Proposal // nil if it adds no entry
	isCopy   bool
}

// Begin begins a commit, after which the ledger must not be used. The error wraps manifest.ErrDuplicate or
// manifest.ErrConflict if the output does not accept it. original has the ledger of loc.CopyOf.
func (l *Ledger) Begin(ctx context.Context, loc plan.Location, original Store) (_ *Commit, err error) {
	c := &Commit{ledger: l, isCopy: loc.CopyOf != ""}
	if c.Manifest, c.Index, err = consumed.Next(l.Manifest, loc); err != nil {
		return nil, err
	}
	if c.proposal, err = proposalIn(loc); err != nil {
		return nil, err
	}
	if err := l.recallNames(ctx, &c.Manifest.State); err != nil {
		return nil, err
	}
	switch {
	case c.isCopy:
		if c.ledger, err = Open(loc.CopyOf, consumed.Output{Manifest: c.Manifest}, original); err != nil {
			return nil, err
		}
		return c, cmp.Or(c.ledger.recallNames(ctx, &c.Manifest.State), c.ledger.findShortFiles(ctx))
	case c.proposal == nil:
		return c, nil
	}
	if err := l.admit(ctx, c.proposal, loc.Mode == plan.Append); err != nil {
		return nil, err
	}
	if err := l.findShortFiles(ctx); err != nil {
		return nil, err
	}
	c.Run = plan.RunCommit{Job: c.proposal.Job}
	if c.proposal.Name != "" || c.proposal.Kind == Incremental {
		c.Run.Run = c.proposal.ID()
	}
	redone, err := c.admitRepair(ctx)
	if err != nil {
		return nil, err
	}
	if loc.Mode != plan.Append { // readers of the directory need to know which parts a redo replaces
		l.head = head{Format: format, Number: l.head.Number, Jobs: map[string]job{}, Entries: redone}
	}
	// A load has no roots, but another job must not take over the position with its files either.
	loadsFiles := c.proposal.Tracked && loc.Consumes != ""
	if loadsFiles || slices.ContainsFunc(loc.Update.Roots, isOfFiles) {
		l.addReader(c.proposal)
	}
	c.noteIndex()
	return c, nil
}

func proposalIn(loc plan.Location) (p *Proposal, err error) {
	if loc.Update == nil || loc.Update.Entry == "" {
		return nil, nil
	}
	p = new(Proposal)
	if err = json.Unmarshal([]byte(loc.Update.Entry), p); err == nil {
		p.Inputs, err = DecodeInputs([]byte(loc.Inputs))
	}
	if err != nil {
		return nil, fault.Permanentf("the job's entry for the ledger is invalid: run the job again: %w", err)
	}
	p.Replaces, p.Supersedes, p.Advances = loc.Update.Replaces, loc.Update.Supersedes, loc.Update.Positions
	p.Unlisted = loc.Inputs == ""
	if p.IsUntracked() { // another output of the run may be tracked
		p.Inputs = slices.DeleteFunc(p.Inputs, func(in Input) bool { return in.Use != Consumed && in.Use != Loaded })
		for i := range p.Inputs {
			p.Inputs[i].Use = Loaded
		}
	}
	return p, nil
}

// admit returns an error if the ledger has gained an entry that would have changed the try's decision.
func (l *Ledger) admit(ctx context.Context, p *Proposal, keepsPositions bool) error {
	if p.Seen == Unseen {
		return nil
	}
	if p.Tracked && p.missesRestore(l.head.Number, l.head.restores()) {
		return fault.Permanentf("%w: it was restored since this job began, which has published nothing: run it again",
			manifest.ErrConflict)
	}
	var rival *Entry
	err := l.each(ctx, p.Seen, func(e *Entry) bool {
		erases := p.Replaces && keepsPositions && e.Kind == Incremental && e.Rows > 0
		if erases || p.overwritesLater(e) || !p.Plain && p.conflictsWith(e) {
			rival = e
		}
		return rival == nil
	})
	if rival != nil {
		return fault.Permanentf("%w since this one began (%v), so this one has published nothing: run it again",
			manifest.ErrConflict, rival.Run)
	}
	return err
}

// missesRestore reports whether an output has gone back since the try looked at it. The commit would hide that.
func (p *Proposal) missesRestore(number, restores int64) bool {
	return p.Seen > number || p.Tracked && p.Restores != restores
}

func (p *Proposal) overwritesLater(e *Entry) bool {
	replaces := p.Replaces && e.Replaces && !p.Rewrites // the sink itself fails a job that has read outdated rows
	return e.Submitted > p.Submitted && (replaces || p.Upserts && e.Job == p.Job)
}

func (p *Proposal) conflictsWith(e *Entry) bool {
	missesLoad := p.Tracked && e.IsUntracked() && (e.Overwrites() || e.Job == p.Job || p.consumesInputOf(e))
	outdatesRepair := p.Repair != "" && (p.Replaces || e.Overwrites())
	if missesLoad || outdatesRepair || e.Job != p.Job {
		return missesLoad || outdatesRepair
	}
	repeats := p.Kind == Full && p.sharesName(e.Run) && p.Repeats(e.Run)
	mayOverlap := e.Kind != p.Kind && e.Kind != Copy
	repairs := e.Repair != "" || p.Repair != ""
	return repeats || mayOverlap || repairs
}

func (p *Proposal) consumesInputOf(load *Entry) bool {
	loaded := map[string]bool{}
	for _, in := range load.Inputs {
		loaded[in.Name] = true
	}
	return slices.ContainsFunc(p.Inputs, func(in Input) bool { return in.Use == Consumed && loaded[in.Name] }) ||
		slices.ContainsFunc(p.Advances, func(a plan.Advance) bool { return a.From != a.To && loaded[a.Source] })
}

// noteIndex records who has written the index, and whether the old one was lost.
func (c *Commit) noteIndex() {
	if c.Index == nil {
		return
	}
	h := &c.ledger.head
	h.Index = c.proposal.Commit
	h.noteOldFiles(&c.proposal.Entry, c.Index)
	isGivenUp := !c.Index.Extends && c.ledger.Manifest.Consumed != nil
	if isGivenUp && c.proposal.Repair != plan.Rebuild {
		h.Lost = h.Number + 1
	}
}

// Overtaken returns the partitions that later runs have replaced: those of the job, and any that overlap with this one.
func (c *Commit) Overtaken(ctx context.Context) (map[string]bool, error) {
	p := c.proposal
	if p == nil || p.Seen == Unseen {
		return nil, nil
	}
	partitions, after := map[string]bool{}, p.Seen
	mayBeLate := p.Retry && !p.Plain // the head does not show a later run without a name
	if mayBeLate || p.Repair != "" {
		after = 0
	}
	redone := map[string]bool{} // by commit; the redo may have written fewer partitions
	err := c.ledger.each(ctx, after, func(e *Entry) bool {
		for _, commit := range e.Redoes {
			redone[commit] = true
		}
		isOwn := p.Repair != "" && e.ID() == p.ID() // a run that was repeated after a restore has a later time
		isRedone := isOwn || redone[e.Commit]
		overlaps := e.Number > p.Seen && !e.Rewrites
		for _, f := range e.Files {
			if e.Replaces && p.Partitions { // the names of a directory's files show their partitions
				f.Replaces = path.Dir(f.Name)
			}
			if (e.Job == p.Job || overlaps) && e.Submitted > p.Submitted && f.Replaces != "" && !isRedone {
				partitions[f.Replaces] = true
			}
		}
		return true
	})
	if c.Run.Removal != nil { // the run has these, whatever the clocks say
		for _, f := range c.Run.Removal.Files {
			delete(partitions, f.Replaces)
		}
	}
	return partitions, err
}

// Finish adds the entry to Manifest, and returns the pages that the output needs besides those that it has.
func (c *Commit) Finish(ctx context.Context, files []plan.Written, rows int64) (pages []Page, err error) {
	if c.proposal != nil {
		e := c.proposal.Entry
		e.Files, e.Rows = files, rows
		c.ledger.add(e, c.proposal.Accepts)
		c.countIndex()
		if pages, err = c.ledger.flush(ctx); err != nil {
			return nil, err
		}
		if err := c.ledger.head.encode(&c.Manifest.State); err != nil {
			return nil, err
		}
	}
	if !c.isCopy {
		return pages, nil
	}
	inherited := c.ledger.head.pages
	for _, id := range inherited[:len(inherited)-len(pages)] {
		if content, err := c.ledger.page(ctx, id); err != nil {
			return nil, err
		} else if content != nil {
			pages = append(pages, Page{id, content})
		}
	}
	return pages, nil
}

// countIndex keeps track of how many files of the index no entry names.
func (c *Commit) countIndex() {
	h, index := &c.ledger.head, c.Manifest.Consumed
	if c.Index == nil || index == nil {
		return
	}
	if !c.Index.Extends {
		h.IndexRows, h.Unnamed = 0, 0
	}
	if c.proposal.Unlisted {
		h.Unnamed += index.Rows - h.IndexRows
	}
	h.IndexRows = index.Rows
}

// SetQuarantine records the lines that the commit adds to a directory's quarantine. Call it before FinishParts.
func (c *Commit) SetQuarantine(added []plan.Part) {
	if q := manifest.New("", nil, nil, added).Quarantine; q != nil && c.proposal != nil {
		c.proposal.Quarantine = plan.Quarantined{Rows: q.Rows, Bytes: q.Bytes, CRC32C: q.Sum()}
	}
}

// FinishParts is Finish for a directory, to which the commit adds the parts of a manifest.
func (c *Commit) FinishParts(ctx context.Context, added manifest.Manifest) ([]Page, error) {
	files := make([]plan.Written, len(added.Parts))
	for i, p := range added.Parts {
		files[i] = plan.Written{Name: p.Name, Rows: p.Rows}
		if c.replacesPartitions() {
			files[i].Replaces = path.Dir(p.Name)
		}
	}
	return c.Finish(ctx, files, added.Rows)
}

// replacedPages is how many pages of replaced rows a table keeps, in case it is restored.
const replacedPages = 8

func (l *Ledger) add(e Entry, accepts []consumed.Salt) {
	h := &l.head
	h.Number++
	e.Number = h.Number
	j := h.Jobs[e.Job]
	if e.Agreed {
		j.Restored = 0
	}
	j.Equivalent = withClass(j.Equivalent, accepts)
	j.noteSkips(&e)
	h.Jobs[e.Job] = j
	if e.Kind == Full {
		h.Loaded = e.Number
	}
	if e.Replaces {
		h.Unrecorded = false
	}
	if e.Replaces && len(l.Manifest.Roots) == 0 {
		h.pages = h.pages[max(len(h.pages)-replacedPages, 0):]
	}
	h.Entries = append(slices.Clip(h.Entries), e)
	h.summarize(&e)
}

// MaxPlainInputs is how many inputs the entry of a run with neither a name nor a position has at most.
const MaxPlainInputs = 1000

// HeadItems is how many entries, inputs and files the head holds. Only tests change it.
var HeadItems = 64

// flush moves the entries of the head to a page, if there are enough. It returns that page.
func (l *Ledger) flush(ctx context.Context) ([]Page, error) {
	h, items := &l.head, 0
	for i := range h.Entries {
		items += 1 + len(h.Entries[i].Inputs) + len(h.Entries[i].Files)
	}
	// The result of a plain job has no file besides its parts and its manifest.
	isPlain := len(h.pages) == 0 && len(h.Entries) == 1 && h.Entries[0].Name == "" && h.Entries[0].Kind == Full
	if items <= HeadItems || isPlain {
		return nil, nil
	}
	content, err := pack(h.Entries)
	if err != nil {
		return nil, err
	}
	if len(content) > MaxPageBytes {
		return nil, fault.Permanentf("the run has too many files for the ledger: read fewer at once (--max-new-files)")
	}
	if last := len(h.pages) - 1; h.OpenPage && last >= 0 && len(content) < fullPageBytes {
		before, err := l.page(ctx, h.pages[last])
		if err != nil {
			return nil, err
		}
		if before != nil {
			h.pages, content = h.pages[:last], slices.Concat(before, content)
		}
	}
	page := newPage(h.Number, content)
	h.pages, h.OpenPage, h.Entries = append(slices.Clip(h.pages), page.ID), len(content) < fullPageBytes, nil
	return []Page{page}, nil
}
