package ledger

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"fletch/internal/base/files/consumed"
)

// Lineage says where the rows of a part come from, according to the ledger of the output that has it.
type Lineage struct {
	// Consumed says that it is a copy of parts that the position has, and Unread that it has other rows. Both may hold.
	Consumed, Unread bool
	// Rebuilt says that the position has parts from the same input, whose commit the output has lost.
	Rebuilt bool
	// Unknown says that its entry may be on a page that was lost since the last run.
	Unknown bool
	// PartlyLoaded says that it is a copy of parts of which a full load has read only some.
	PartlyLoaded bool
	// Marks let later runs find these out, and Origins the readers of their outputs: see Entry.
	Marks   []consumed.Entry
	Origins []string

	commits []string // that have first written its unread rows

	// Of a copy:
	compaction string // its publication
	originals  []original
	load       *Entry // as in Evidence, of any original
	rival      string // likewise
}

// original is a part that a compaction has read.
type original struct {
	*Lineage
	loaded bool
}

// OutputsOf returns the directories of the outputs that a file may be a part of, each with a slash, the outermost
// first. A directory such as day=1 may be within an output, or be one.
func OutputsOf(name string) (outputs []string) {
	dir, base := path.Split(name)
	for more := strings.HasPrefix(base, "part-"); more; dir, _ = path.Split(strings.TrimSuffix(dir, "/")) {
		outputs, more = append(outputs, dir), strings.Contains(path.Base(dir), "=")
	}
	slices.Reverse(outputs)
	return outputs
}

// tracer follows parts back through the ledger of their output.
type tracer struct {
	*Position
	upstream *Ledger
	wanted   map[string]**Lineage // where the lineage of a part goes, by its name in the output
	former   []string             // the directories that the job has read in place of the output
	// earlier has the commits from which the position has the origins of a lineage, and which are not known to be alive.
	earlier map[consumed.Version][]*Lineage
	alive   map[consumed.Version]bool
	copies  []*Lineage // the latest first
	// loadedLater has the origins of the full loads that the walk has passed.
	loadedLater map[string]bool
}

// Trace sets the lineage in the evidence of some parts of an output, which is by their names there. Call Examine first.
func (p *Position) Trace(ctx context.Context, upstream *Ledger, parts map[string]*Evidence) error {
	t := tracer{Position: p, upstream: upstream, former: p.predecessorsOf(upstream.Name), wanted: map[string]**Lineage{}}
	t.earlier, t.alive = map[consumed.Version][]*Lineage{}, map[consumed.Version]bool{}
	t.loadedLater = map[string]bool{}
	for name, e := range parts {
		t.wanted[name] = &e.Lineage
	}
	if err := t.walk(ctx); err != nil {
		return err
	}
	untraced, err := t.withoutEntry()
	for _, e := range parts {
		if e.Lineage = cmp.Or(e.Lineage, untraced); e.Lineage != nil {
			e.Load, e.Rival = cmp.Or(e.Load, e.Lineage.load), cmp.Or(e.Rival, e.Lineage.rival)
			e.Lineage.markCopied()
		}
	}
	return err
}

// predecessorsOf returns the roots that the job has just given up, if it reads an output for the first time.
func (p *Position) predecessorsOf(output string) []string {
	if slices.ContainsFunc(p.formerRoots, func(root string) bool { return strings.HasPrefix(output, root) }) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.lastRoots()), func(root string) bool {
		return slices.Contains(p.roots, root) || OfOtherDates(output, root)
	})
}

func (t *tracer) walk(ctx context.Context) error {
	var failed error
	err := t.upstream.each(ctx, 0, func(e *Entry) bool {
		commit := mark(e.publication()).Version()
		t.alive[commit] = true
		delete(t.earlier, commit)
		failed = t.visit(ctx, e)
		return failed == nil && len(t.wanted)+len(t.earlier) > 0
	})
	for _, lineages := range t.earlier {
		for _, l := range lineages {
			l.Rebuilt = true
		}
	}
	for _, l := range slices.Backward(t.copies) {
		l.inherit()
	}
	return cmp.Or(err, failed)
}

// withoutEntry returns the lineage of the parts that no entry names. It is nil unless the output has lost its ledger,
// or a page of it, since the position has last read there.
func (t *tracer) withoutEntry() (*Lineage, error) {
	switch up := t.upstream; {
	case up.head.Number == 0 && up.Manifest.Job != "": // a run without a name may have replaced it
		if _, grew, err := t.Index.Find(growsMark(up.Name, true)); !grew || err != nil {
			return nil, err
		}
		return &Lineage{Unread: true, Rebuilt: true, Marks: []consumed.Entry{growsMark(up.Name, false)}}, nil
	case up.lostPage != "":
		seen := mark("", "lost", up.lostPage)
		if _, known, err := t.Index.Find(seen); known || err != nil {
			return nil, err
		}
		return &Lineage{Unread: true, Unknown: t.Extends && !t.IsNew, Marks: []consumed.Entry{seen}}, nil
	}
	return nil, nil
}

func (t *tracer) visit(ctx context.Context, e *Entry) (err error) {
	found := map[string][]**Lineage{} // by directory, for a copy
	for _, f := range e.Files {
		to := t.wanted[f.Name]
		switch delete(t.wanted, f.Name); {
		case to == nil:
		case f.Rows == 0:
			*to = &Lineage{}
		case e.Kind == Copy:
			found[path.Dir(f.Name)] = append(found[path.Dir(f.Name)], to)
		default:
			found[""] = append(found[""], to)
		}
	}
	var originals map[string][]Input
	if e.Kind == Copy && len(found) > 0 {
		originals = partsByDirectory(e.Inputs, strings.Count(e.Files[0].Name, "/"))
	}
	for _, dir := range slices.Sorted(maps.Keys(found)) {
		l := &Lineage{}
		if e.Kind == Copy {
			l.compaction = e.publication()
			err = cmp.Or(err, t.expand(ctx, l, dir, originals[dir]))
		} else {
			err = cmp.Or(err, t.compare(l, e))
		}
		for _, to := range found[dir] {
			*to = l
		}
	}
	return err
}

// partsByDirectory groups the parts of an output that has some levels of directories.
func partsByDirectory(inputs []Input, levels int) map[string][]Input {
	parts := map[string][]Input{}
	for _, in := range inputs {
		if outputs := OutputsOf(in.Name); len(outputs) > levels && in.Size > 0 {
			dir := path.Dir(in.Name[len(outputs[len(outputs)-1-levels]):])
			parts[dir] = append(parts[dir], in)
		}
	}
	return parts
}

// expand looks up the originals of a copy, and asks for the lineage of those that the position lacks. The output may
// have moved, or have several mounts, so it tries several names for each.
func (t *tracer) expand(ctx context.Context, l *Lineage, dir string, originals []Input) error {
	part := func(in Input) string { return path.Join(dir, path.Base(in.Name)) }
	spellings := slices.Clone(originals)
	for _, output := range append([]string{t.upstream.Name}, t.former...) {
		for _, in := range originals {
			spellings = append(spellings, Input{Name: output + part(in), Size: in.Size, Version: in.Version})
		}
	}
	evidence, err := t.examineNames(ctx, spellings)
	if err != nil {
		return err
	}
	l.originals, t.copies = make([]original, len(originals)), append(t.copies, l)
	for i, in := range originals {
		o, there, here, same := &l.originals[i], evidence[i], evidence[len(originals)+i], false
		for k := i; k < len(evidence); k += len(originals) {
			same = same || evidence[k].Same
		}
		o.Lineage = &Lineage{Consumed: same || there.Known || here.Known, Unread: !same}
		if !o.Consumed {
			l.load, l.rival = cmp.Or(l.load, there.Load, here.Load), cmp.Or(l.rival, there.Rival, here.Rival)
			o.loaded, t.wanted[part(in)] = there.Load != nil || here.Load != nil, &o.Lineage
		}
	}
	return nil
}

// inherit gives a copy the lineage of its originals.
func (l *Lineage) inherit() {
	seen, unloaded := map[*Lineage]bool{}, false
	for _, o := range l.originals {
		unloaded = unloaded || o.Unread && !o.loaded && (o.load == nil || o.PartlyLoaded)
		if seen[o.Lineage] {
			continue
		}
		seen[o.Lineage] = true
		l.Consumed, l.Unread, l.Rebuilt = l.Consumed || o.Consumed, l.Unread || o.Unread, l.Rebuilt || o.Rebuilt
		l.load, l.rival = cmp.Or(l.load, o.load), cmp.Or(l.rival, o.rival)
		l.Marks, l.Origins = append(l.Marks, o.Marks...), append(l.Origins, o.Origins...)
		l.commits = append(l.commits, o.commits...)
	}
	l.PartlyLoaded, l.Origins = unloaded && l.load != nil, SampleOrigins(l.Origins)
}

// markCopied lets later runs notice if a restore undoes the compaction, and brings back its originals.
func (l *Lineage) markCopied() {
	if l.compaction == "" {
		return
	}
	for _, commit := range l.commits {
		l.Marks = append(l.Marks, copyMark(commit, l.compaction))
	}
	l.commits = nil // several parts share a lineage
}
