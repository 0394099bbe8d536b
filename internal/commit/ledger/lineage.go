package ledger

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"fletch/internal/commit/consumed"
)

// Lineage says where the rows of a part come from, according to the ledger of the output that has it.
type Lineage struct {
	// Consumed says that it is a copy of parts that the position has, and Unread that it has other rows. Both may hold.
	Consumed, Unread bool
	// Rebuilt says that the position has parts from the same input, whose commit the output has lost.
	Rebuilt bool
	// Unknown says that its entry may be on a page that was lost since the last run.
	Unknown bool
	// Marks let later runs find these out.
	Marks []consumed.Entry

	originals []*Lineage
	load      *Entry // as in Evidence, of any original
	rival     string // likewise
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
	// earlier has the commits from which the position has the same inputs as a lineage.
	earlier map[consumed.Version][]*Lineage
	copies  []*Lineage // the latest first
}

// Trace sets the lineage in the evidence of some parts of an output, which is by their names there.
func (p *Position) Trace(ctx context.Context, upstream *Ledger, parts map[string]*Evidence) error {
	t := tracer{Position: p, upstream: upstream, wanted: map[string]**Lineage{}, earlier: map[consumed.Version][]*Lineage{}}
	for name, e := range parts {
		t.wanted[name] = &e.Lineage
	}
	var failed error
	alive := map[consumed.Version]bool{}
	err := upstream.each(ctx, 0, func(e *Entry) bool {
		failed = t.visit(ctx, e)
		alive[mark(e.Commit).Version()] = true
		delete(t.earlier, mark(e.Commit).Version())
		return failed == nil && len(t.wanted)+len(t.earlier) > 0
	})
	for commit, lineages := range t.earlier {
		for _, l := range lineages {
			l.Rebuilt = l.Rebuilt || !alive[commit]
		}
	}
	for _, l := range slices.Backward(t.copies) {
		l.inherit()
	}
	lost, unread := t.onLostPage()
	for _, e := range parts {
		if e.Lineage = cmp.Or(e.Lineage, lost); e.Lineage != nil {
			e.Load, e.Rival = cmp.Or(e.Load, e.Lineage.load), cmp.Or(e.Rival, e.Lineage.rival)
		}
	}
	return cmp.Or(err, failed, unread)
}

// onLostPage returns the lineage of the parts without an entry. It is nil unless the position is older than the loss
// of a page.
func (t *tracer) onLostPage() (*Lineage, error) {
	if t.upstream.lostPage == "" {
		return nil, nil
	}
	seen := mark("", "lost", t.upstream.lostPage)
	if _, known, err := t.Index.Find(seen); known || err != nil {
		return nil, err
	}
	return &Lineage{Unread: true, Unknown: t.Extends && !t.IsNew, Marks: []consumed.Entry{seen}}, nil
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

// expand looks up the originals of a copy, and asks for the lineage of those that the position lacks. The compaction
// may have read them elsewhere, or through another mount, so it tries two names for each.
func (t *tracer) expand(ctx context.Context, l *Lineage, dir string, originals []Input) error {
	part := func(in Input) string { return path.Join(dir, path.Base(in.Name)) }
	both := slices.Clone(originals)
	for _, in := range originals {
		both = append(both, Input{Name: t.upstream.Name + part(in), Size: in.Size, Version: in.Version})
	}
	evidence, err := t.examineNames(ctx, both)
	if err != nil {
		return err
	}
	l.originals, t.copies = make([]*Lineage, len(originals)), append(t.copies, l)
	for i, in := range originals {
		there, here := evidence[i], evidence[len(originals)+i]
		l.originals[i] = &Lineage{Consumed: there.Known || here.Known, Unread: !there.Same && !here.Same}
		if !l.originals[i].Consumed {
			l.load, l.rival = cmp.Or(l.load, there.Load, here.Load), cmp.Or(l.rival, there.Rival, here.Rival)
			t.wanted[part(in)] = &l.originals[i]
		}
	}
	return nil
}

func (l *Lineage) inherit() {
	seen := map[*Lineage]bool{}
	for _, o := range l.originals {
		if !seen[o] {
			l.Consumed, l.Unread, l.Rebuilt = l.Consumed || o.Consumed, l.Unread || o.Unread, l.Rebuilt || o.Rebuilt
			l.load, l.rival = cmp.Or(l.load, o.load), cmp.Or(l.rival, o.rival)
			l.Marks, seen[o] = append(l.Marks, o.Marks...), true
		}
	}
}

// compare looks for other commits from which the position has the inputs of an entry.
func (t *tracer) compare(l *Lineage, e *Entry) error {
	var probes []consumed.Entry
	l.Unread = true
	l.Marks, probes = origins(t.upstream.Name, e)
	answers, err := find(t.Index, len(probes), func(i int) consumed.Entry { return probes[i] })
	for _, a := range answers {
		if a.Position >= 0 && !a.Same {
			t.earlier[a.Version] = append(t.earlier[a.Version], l)
		}
	}
	return err
}

// markedInputs is how many inputs of an entry get marks. A rebuild reads nearly all again, so a sample reveals it.
const markedInputs = 16

// origins returns the marks of what an entry was computed from, and the marks that another one with its rows would have
// left. Two full loads may well read the same file, so only their names are compared.
func origins(output string, e *Entry) (marks, probes []consumed.Entry) {
	origin := func(kind Kind, key string) consumed.Entry {
		return mark(e.Commit, "origin", output, e.Job, string(kind), key)
	}
	if e.Kind == Full {
		marks = append(marks, origin(Full, "run "+e.Name))
	}
	for _, a := range e.Advances {
		if a.From != a.To {
			marks = append(marks, origin(Incremental, a.Source+" from "+a.From))
		}
	}
	probes = slices.Clone(marks)
	inputs := slices.DeleteFunc(slices.Clone(e.Inputs), func(in Input) bool {
		return e.Kind != Full && in.Use != Consumed
	})
	stride := len(inputs)/markedInputs + 1
	for i, in := range inputs {
		for _, key := range []string{uncompressed(in.Name), in.Stem() + "@" + in.Version, in.Stem() + "#" + in.Head} {
			if i%stride == 0 || i == len(inputs)-1 {
				marks = append(marks, origin(e.Kind, key))
			}
			if probes = append(probes, origin(Incremental, key)); e.Kind == Incremental {
				probes = append(probes, origin(Full, key))
			}
		}
	}
	return marks, probes
}
