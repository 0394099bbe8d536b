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
	// Marks let later runs find that out.
	Marks []consumed.Entry

	originals []*Lineage
}

// SplitPart returns the directory of the output that a file would be a part of, with a slash, and its name there.
func SplitPart(name string) (output, part string, ok bool) {
	output, base := path.Split(name)
	for strings.Contains(path.Base(output), "=") {
		output, _ = path.Split(strings.TrimSuffix(output, "/"))
	}
	return output, name[len(output):], strings.HasPrefix(base, "part-")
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
		failed = t.visit(e)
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
	return cmp.Or(err, failed)
}

func (t *tracer) visit(e *Entry) (err error) {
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
		originals = partsByDirectory(e.Inputs)
	}
	for _, dir := range slices.Sorted(maps.Keys(found)) {
		l := &Lineage{}
		if e.Kind == Copy {
			err = cmp.Or(err, t.expand(l, originals[dir]))
		} else {
			err = cmp.Or(err, t.compare(l, e))
		}
		for _, to := range found[dir] {
			*to = l
		}
	}
	return err
}

func partsByDirectory(inputs []Input) map[string][]Input {
	parts := map[string][]Input{}
	for _, in := range inputs {
		if _, part, ok := SplitPart(in.Name); ok && in.Size > 0 {
			parts[path.Dir(part)] = append(parts[path.Dir(part)], in)
		}
	}
	return parts
}

// expand looks up the originals of a copy, and asks for the lineage of those that the position lacks.
func (t *tracer) expand(l *Lineage, originals []Input) error {
	answers, err := find(t.Index, len(originals), func(i int) consumed.Entry { return originals[i].Entry() })
	l.originals, t.copies = make([]*Lineage, len(originals)), append(t.copies, l)
	for i, a := range answers {
		l.originals[i] = &Lineage{Consumed: a.Position >= 0, Unread: a.Position < 0}
		if _, part, _ := SplitPart(originals[i].Name); a.Position < 0 {
			t.wanted[part] = &l.originals[i]
		}
	}
	return err
}

func (l *Lineage) inherit() {
	seen := map[*Lineage]bool{}
	for _, o := range l.originals {
		if !seen[o] {
			l.Consumed, l.Unread, l.Rebuilt = l.Consumed || o.Consumed, l.Unread || o.Unread, l.Rebuilt || o.Rebuilt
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
	inputs := slices.DeleteFunc(slices.Clone(e.Inputs), func(in Input) bool { return e.Kind != Full && in.Use != Consumed })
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
