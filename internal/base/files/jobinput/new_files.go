package jobinput

import (
	"cmp"
	"context"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// newFiles lists the sources of a job that read only the files that its outputs have not consumed. It writes nothing
// there: what the commit has to record travels with the job, as plan.Found.Consumes.
type newFiles struct {
	newfiles.Facts
	scope     Scope
	job       string
	sources   []*listedSource
	positions []*ledger.Position        // by output
	upstream  map[string]*ledger.Ledger // of the directories that may have the new files as parts

	// These correspond to Files, unless the job adopts all.
	listed []*listing.File
	byKey  map[consumed.Key]int

	adoptsAll bool
	adopted   []consumed.Entry // all of them, of which Files has only the first
}

func (n *newFiles) list(ctx context.Context) error {
	if len(n.scope.outputs) == 0 {
		return fault.Permanentf("%v: OnlyNewFiles needs an output that appends to a directory, which records the consumed files",
			n.sources[0].node)
	}
	if err := n.openPositions(); err != nil {
		return err
	}
	if err := n.findMissed(ctx); err != nil {
		return err
	}
	n.adoptsAll = n.scope.Adopt && newfiles.AdoptsAll(n.Outputs)
	for {
		if err := n.listAll(ctx); err != nil {
			return err
		}
		if n.Roots = listing.WithFileRoots(n.scope.Roots, n.listed); n.adoptsAll {
			return nil
		}
		if err := n.examine(ctx); err != nil {
			return err
		}
		if again, err := n.continueRivals(); err != nil {
			return err
		} else if !again {
			return n.findStale(ctx)
		}
	}
}

func (n *newFiles) openPositions() error {
	n.Outputs, n.byKey = slices.Clone(n.scope.outputs), map[consumed.Key]int{}
	for k, l := range n.scope.ledgers {
		p, err := l.Position(n.job)
		if err != nil {
			return err
		}
		n.positions, n.Outputs[k].Extends, n.Outputs[k].Damage = append(n.positions, p), p.Extends, p.Damage
	}
	return nil
}

func (n *newFiles) findMissed(ctx context.Context) error {
	for k, p := range n.positions {
		o := &n.Outputs[k]
		for i := 0; i < len(n.positions) && !o.Done && !o.Lost && o.Damage == nil; i++ {
			if n.Outputs[i].Done { // it is ahead by half a commit
				continue
			}
			missed, err := p.Missed(ctx, o.Key, n.positions[i])
			if o.Missed = append(o.Missed, missed...); err != nil {
				return err
			}
		}
	}
	return nil
}

// compareLoad gathers the evidence about the files of a job without a position.
func (n *newFiles) compareLoad(ctx context.Context, sources []*listedSource) error {
	err := n.openPositions()
	for _, s := range sources {
		if !s.node.ReadsStdin() {
			err = cmp.Or(err, n.add(s, false))
		}
	}
	for i := 0; i < len(n.Files) && err == nil; i++ { // a consumed file needs no fingerprint
		_, n.Files[i].Deferred, err = n.positions[0].Index.Find(n.Files[i].Entry())
	}
	if err == nil {
		err = n.gather(ctx)
	}
	n.positions = nil
	return err
}

// continueRivals gives a job the positions that it had under its former name, or before outputs knew their jobs. It
// reports whether there were any.
func (n *newFiles) continueRivals() (continues bool, _ error) {
	renamed := n.scope.Adopt && !slices.ContainsFunc(n.positions, func(p *ledger.Position) bool { return !p.IsNew })
	for k, p := range n.positions {
		i := slices.IndexFunc(n.Files, func(f newfiles.File) bool { return f.Evidence[k].Rival != "" })
		if i < 0 || !p.IsNew || n.Outputs[k].Done {
			continue
		}
		rival := n.Files[i].Evidence[k].Rival
		switch predates, err := p.Predates(n.Files[i].Input); {
		case err != nil:
			return false, err
		case !predates && !renamed:
			continue
		case !predates:
			n.Outputs[k].Continues = rival
		}
		p.Continue(rival)
		continues = true
	}
	return continues, nil
}

// listAll lists the sources. A file that one of them reads is consumed for all, so all that match it must read it in
// this job. But it may have arrived after an earlier source was listed. Such sources are listed again, and then take
// only the files that some source has found.
func (n *newFiles) listAll(ctx context.Context) error {
	n.Files, n.listed = nil, nil
	clear(n.byKey)
	known := make([]int, len(n.sources)) // files after each source
	for i, s := range n.sources {
		if err := n.listSource(ctx, s, false); err != nil {
			return ofSource(s.node, err)
		}
		known[i] = len(n.listed)
	}
	for i := 0; known[i] < len(n.listed); i++ {
		if err := n.listSource(ctx, n.sources[i], true); err != nil {
			return ofSource(n.sources[i].node, err)
		}
	}
	return nil
}

func (n *newFiles) listSource(ctx context.Context, s *listedSource, again bool) (err error) {
	var lists []*consumed.List
	for _, p := range n.positions {
		lists = append(lists, p.Index)
	}
	if n.scope.Repairs {
		lists = []*consumed.List{{}}
	}
	filter := listing.NewConsumedFilter(lists, n.adoptsAll)
	s.Selection, err = listing.Select(ctx, s.node.Source, s.node.Op, filter)
	if err = cmp.Or(filter.Err, err); err != nil {
		return err
	}
	if s.Found.Consumed = filter.Count; !n.adoptsAll {
		return n.add(s, again)
	}
	adopted := consumed.Sorted(filter.Adopted)
	s.Found.Adopted, n.adopted = len(adopted), consumed.Sorted(append(n.adopted, adopted...))
	for _, in := range filter.Named {
		n.Files = append(n.Files, newfiles.File{Input: in})
	}
	slices.SortFunc(n.Files, func(a, b newfiles.File) int { return cmp.Compare(a.Name, b.Name) })
	n.Files = slices.CompactFunc(n.Files, func(a, b newfiles.File) bool { return a.Name == b.Name })
	n.Unnamed = len(n.adopted) - len(n.Files)
	return nil
}

// add adds the files of a source, or only checks them if it was listed again.
func (n *newFiles) add(s *listedSource, again bool) error {
	for k := range s.Files {
		f := &s.Files[k]
		e := f.Entry()
		i, known := n.byKey[e.Key()]
		switch {
		case known && n.listed[i].Entry() != e:
			return provider.ChangedDuringJob(f.Name)
		case !known && again:
			continue
		case !known:
			i, n.byKey[e.Key()] = len(n.Files), len(n.Files)
			n.Files, n.listed = append(n.Files, newfiles.File{Input: f.Input()}), append(n.listed, f)
		}
		n.Files[i].Original = n.Files[i].Original || n.scope.IsOriginal != nil && n.scope.IsOriginal(s.node, f.Name)
	}
	return nil
}

// choice returns what the job records of a file, if anything.
func (n *newFiles) choice(f *listing.File, chosen newfiles.Result) (_ ledger.Input, recorded bool) {
	i, known := n.byKey[f.Entry().Key()]
	in, recorded := chosen.Recorded[i]
	return in, known && recorded
}

// record counts the files of each source, and gives the first source the change of the index.
func (n *newFiles) record(g *plan.Graph, chosen newfiles.Result) {
	if len(n.sources) == 0 {
		return
	}
	for _, s := range n.sources {
		for i := range s.Files {
			switch in, recorded := n.choice(&s.Files[i], chosen); {
			case !recorded && !n.scope.Repairs:
				s.Found.Waiting++
			case !recorded, in.Use == ledger.Moved, in.Use == ledger.Skipped:
				s.Found.Consumed++
			case in.Use == ledger.Adopted:
				s.Found.Adopted++
			}
		}
	}
	change := n.positions[0].Change()
	change.Entries = append(n.adopted, chosen.Entries(n.Facts)...)
	// Records of a connector or a table may come before the first file. Without an empty list, the next run would take
	// them for those of files.
	begins := slices.ContainsFunc(g.Nodes, func(n plan.Node) bool { return n.HasPosition() }) ||
		n.scope.Adopt || n.scope.Reread || n.scope.Repairs
	changes := func(o newfiles.Output) bool { return begins && !o.Extends || o.Continues != "" }
	if len(change.Entries) > 0 || slices.ContainsFunc(n.Outputs, changes) {
		n.sources[0].Found.Consumes = change.Encode()
	}
}
