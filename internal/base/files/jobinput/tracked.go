package jobinput

import (
	"cmp"
	"context"
	"slices"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// trackedFiles lists the sources whose files a run compares with its position. It writes nothing to the outputs: what
// the commit has to record travels with the job, as plan.Found.Consumes.
type trackedFiles struct {
	newfiles.Facts
	scope     Scope
	sources   []*listedSource
	positions []*ledger.Position        // by output
	upstream  map[string]*ledger.Ledger // of the directories that may have the files as parts
	parts     map[string][]int          // the files that are, by directory

	// mayBeEmpty says that the run is a named load that replaces no output, so a night without files loses no rows.
	mayBeEmpty bool

	listed     []listedFile // corresponds to Files
	byKey      map[consumed.Key]int
	hasRecords map[string]bool // by a hash of the text
}

type listedFile struct {
	*listing.File
	source *plan.Node // the first that has it
}

func (t *trackedFiles) list(ctx context.Context) error {
	if err := t.openPositions(); err != nil {
		return err
	}
	if t.scope.Repair != "" {
		return t.listForRepair(ctx)
	}
	for {
		if err := t.findUnsampled(ctx); err != nil {
			return err
		}
		if err := t.listAll(ctx); err != nil {
			return err
		}
		if err := t.examine(ctx); err != nil {
			return err
		}
		if again, err := t.continueRivals(); err != nil {
			return err
		} else if !again {
			return t.findStale(ctx)
		}
	}
}

func (t *trackedFiles) openPositions() error {
	t.Outputs = slices.Clone(t.scope.outputs)
	for k, l := range t.scope.ledgers {
		o := &t.Outputs[k]
		p, err := l.Position(t.Run, o.Equivalence)
		if err != nil {
			return err
		}
		t.positions = append(t.positions, p)
		o.Extends, o.Damage = p.Extends, p.Damage
	}
	return nil
}

// findUnsampled finds what the outputs have read without recording its content.
func (t *trackedFiles) findUnsampled(ctx context.Context) (err error) {
	for k, p := range t.positions {
		o := &t.Outputs[k]
		if o.Unsampled, err = p.Unsampled(ctx); err != nil {
			return err
		}
		var loaded []ledger.Input
		for e, in := range o.LoadedFiles() {
			if e.Job == t.Run.Job && e.Number > o.Since {
				loaded = append(loaded, in)
			}
		}
		evidence, err := p.Examine(ctx, loaded, o.View)
		if err != nil {
			return err
		}
		o.Unconsumed = nil
		for i, in := range loaded {
			if !evidence[i].Same {
				o.Unconsumed = append(o.Unconsumed, in.Name)
			}
		}
	}
	return nil
}

// continueRivals gives a job the positions that it had under its former name, or before outputs knew their jobs. It
// reports whether there were any. It does so before the user has confirmed the new name, so that the stop names all that
// --adopt applies to.
func (t *trackedFiles) continueRivals() (continues bool, _ error) {
	isNew := !slices.ContainsFunc(t.positions, func(p *ledger.Position) bool { return !p.IsNew })
	renamed := isNew && !t.scope.Reread && (t.scope.Adopt || !t.scope.Partial)
	for k, p := range t.positions {
		i := slices.IndexFunc(t.Files, func(f newfiles.File) bool { return f.Evidence[k].Rival != "" })
		if i < 0 || !p.IsNew {
			continue
		}
		rival := t.Files[i].Evidence[k].Rival
		switch predates, err := p.Predates(t.Files[i].Input); {
		case err != nil:
			return false, err
		case !predates && !renamed:
			continue
		case !predates:
			t.Outputs[k].Continues, t.Outputs[k].Shared = rival, t.Files[i].Name
		}
		p.Continue(rival)
		continues = true
	}
	return continues, nil
}

// listAll lists the sources. A file that one of them reads is consumed for all, so all that match it must read it in
// this job. But it may have arrived after an earlier source was listed. Such sources are listed again, and then take
// only the files that some source has found.
func (t *trackedFiles) listAll(ctx context.Context) error {
	t.Files, t.listed = nil, nil
	t.byKey = map[consumed.Key]int{}
	known := make([]int, len(t.sources)) // files after each source
	for i, s := range t.sources {
		if err := t.listSource(ctx, s, false); err != nil {
			return ofSource(s.node, err)
		}
		known[i] = len(t.listed)
	}
	for i := 0; known[i] < len(t.listed); i++ {
		if err := t.listSource(ctx, t.sources[i], true); err != nil {
			return ofSource(t.sources[i].node, err)
		}
	}
	files := make([]*listing.File, len(t.listed))
	for i, f := range t.listed {
		files[i] = f.File
	}
	t.Roots = listing.WithFileRoots(t.scope.Roots, files)
	return nil
}

// needsConsumed reports whether the run has to look at files that all outputs have consumed.
func (t *trackedFiles) needsConsumed() bool {
	hasUnsampled := func(o newfiles.Output) bool { return o.Unsampled.Count > 0 }
	return t.scope.Loads || t.scope.Repair != "" || slices.ContainsFunc(t.Outputs, hasUnsampled)
}

func (t *trackedFiles) listSource(ctx context.Context, s *listedSource, again bool) (err error) {
	if t.needsConsumed() {
		s.Selection, err = selectAll(ctx, s.node, t.mayBeEmpty)
		return cmp.Or(err, t.add(s, again))
	}
	var lists []*consumed.List
	for _, p := range t.positions {
		lists = append(lists, p.Index)
	}
	filter := listing.NewConsumedFilter(lists)
	s.Selection, err = listing.Select(ctx, s.node.Source, s.node.Op, filter)
	s.Found.Consumed = filter.Count
	return cmp.Or(filter.Err, err, t.add(s, again))
}

// add adds the files of a source, or only checks them if it was listed again.
func (t *trackedFiles) add(s *listedSource, again bool) error {
	for k := range s.Files {
		f := &s.Files[k]
		e := f.Entry()
		i, known := t.byKey[e.Key()]
		switch {
		case known && t.listed[i].Entry() != e:
			return provider.ChangedDuringJob(f.Name)
		case !known && again:
			continue
		case !known:
			i = len(t.Files)
			t.byKey[e.Key()] = i
			t.Files = append(t.Files, newfiles.File{Input: f.Input(), Source: s.node.ID, MayRepeat: s.node.Source.EqualFiles})
			t.listed = append(t.listed, listedFile{f, s.node})
		}
		if t.scope.IsOriginal != nil && t.scope.IsOriginal(s.node, f.Name) {
			t.Files[i].Original = true
		}
	}
	return nil
}

// reads reports whether the job reads a file.
func (t *trackedFiles) reads(f *listing.File, chosen newfiles.Result) bool {
	i, known := t.byKey[f.Entry().Key()]
	in, recorded := chosen.Recorded[i]
	return known && recorded && in.Use == ledger.Consumed
}

// record counts the files of each source, and gives the first source the change of the index.
func (t *trackedFiles) record(g *plan.Graph, chosen newfiles.Result) {
	if len(t.sources) == 0 {
		return
	}
	for _, s := range t.sources {
		for k := range s.Files {
			i, known := t.byKey[s.Files[k].Entry().Key()]
			switch in, recorded := chosen.Recorded[i]; {
			case !known && t.scope.Repair == "", known && chosen.Waiting[i]:
				s.Found.Waiting++
			case known && in.Use == ledger.Adopted && t.scope.Adopt:
				s.Found.Adopted++
			case !known, !recorded, in.Use != ledger.Consumed:
				s.Found.Consumed++
			}
		}
	}
	change := t.positions[0].Change()
	change.Entries = chosen.Entries(t.Facts)
	for i := 0; len(change.Entries) > 0 && i < len(t.positions); i++ {
		change.Entries = append(change.Entries, t.positions[i].CopiedMarks...)
	}
	// Records of a connector or a table may come before the first file. Without an empty list, the next run would take
	// them for those of files.
	begins := slices.ContainsFunc(t.Outputs, func(o newfiles.Output) bool { return !o.Extends }) &&
		slices.ContainsFunc(g.Nodes, func(n plan.Node) bool { return n.HasPosition() })
	answers := t.scope.Adopt || t.scope.Reread || t.scope.Repair != ""
	if len(change.Entries) > 0 || begins || answers {
		t.sources[0].Found.Consumes = change.Encode()
	}
}
