package ledger

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/plan"
)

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

// part returns Input.Part for one of the entry's files.
func (e *Entry) part(name string) string {
	return shortHash(fmt.Appendf(nil, "%s %d %s", e.Commit, e.Submitted, name))
}

func partMark(part string) consumed.Entry { return mark("part", part) }

// copiedMark says that the position may have the rows of a part from a compaction, whose identity is its value.
func copiedMark(part string) consumed.Entry { return mark("copied", part) }

// lineage says where the rows of a part come from.
type lineage struct {
	Evidence             // about the part itself
	writer    *Entry     // nil if no entry names it
	isEmpty   bool       // it has no rows
	copy      *Entry     // the compaction that has read it; nil if it is listed
	originals []*lineage // if it is a compacted copy that the position lacks
}

// tracer follows parts back through the ledger of their output.
type tracer struct {
	*Position
	upstream *Ledger
	wanted   map[string]*lineage // by the name of a part in the output
	holders  map[string]string   // see Trace
	copies   map[uint32]bool     // the identities of the compactions that it has passed
}

// Trace adds to the evidence about some files which of them are, or were compacted from, consumed parts of an output.
// It sets Input.Part, and adds to CopiedMarks. holders has the output of each listed part, and gains those that these
// were compacted from.
func (p *Position) Trace(
	ctx context.Context, upstream *Ledger, files []*Input, evidence []*Evidence, holders map[string]string,
) error {
	t := tracer{Position: p, upstream: upstream, wanted: map[string]*lineage{}, holders: holders, copies: map[uint32]bool{}}
	lineages := make([]lineage, len(files))
	for i, f := range files {
		lineages[i].Evidence = *evidence[i]
		t.wanted[strings.TrimPrefix(f.Name, upstream.Name)] = &lineages[i]
	}
	var failed error
	err := upstream.each(ctx, 0, func(e *Entry) bool {
		failed = t.visit(ctx, e)
		return failed == nil && len(t.wanted) > 0
	})
	isFollowed, unreadable := p.Follows(upstream.Name)
	resolved := map[*lineage]Evidence{}
	for i, l := range lineages {
		if l.writer != nil {
			files[i].Part = l.writer.part(strings.TrimPrefix(files[i].Name, upstream.Name))
		}
		evidence[i].Copied = l.Copied
		if evidence[i].Same || evidence[i].Changed {
			continue
		}
		*evidence[i] = l.resolve(resolved)
		evidence[i].followed = isFollowed && l.writer != nil
		if l.writer == nil && upstream.lostPage != "" && isFollowed { // its entry may be on that page
			evidence[i].Mixed = true
		}
	}
	return cmp.Or(err, failed, unreadable)
}

// visit looks up the wanted parts that an entry has written, and asks for the originals of copies.
func (t *tracer) visit(ctx context.Context, e *Entry) error {
	var found []plan.Written
	for _, f := range e.Files {
		if t.wanted[f.Name] != nil {
			found = append(found, f)
		}
	}
	markOf := func(f plan.Written) consumed.Entry { return partMark(e.part(f.Name)) }
	answers, err := find(t.Index, found, markOf)
	err = cmp.Or(err, t.matchCopies(e, found))
	originals := map[string][]*lineage{} // by directory
	var copied string
	if e.Kind == Copy && len(found) > 0 {
		copied = t.otherHolder(e)
	}
	for i := 0; i < len(found) && err == nil; i++ {
		f, l := found[i], t.wanted[found[i].Name]
		delete(t.wanted, f.Name)
		l.writer, l.isEmpty = e, f.Rows == 0
		dir := path.Dir(f.Name)
		switch {
		case l.Consumed, l.Changed, l.isEmpty:
		case answers[i].Found():
			l.Evidence = t.consumedUnder(Arguments{Salt: answers[i].Salt()})
		case e.Kind == Copy:
			if originals[dir] == nil {
				originals[dir], err = t.originalsOf(ctx, e, dir)
			}
			l.originals = originals[dir]
		}
		l.Copied = copied
	}
	return err
}

// matchCopies finds the parts of an entry that the position has consumed through a compaction into another directory,
// which this ledger does not show. It leaves the marks for that in turn.
func (t *tracer) matchCopies(e *Entry, parts []plan.Written) error {
	if e.Kind == Copy {
		t.copies[e.identity()] = true
	}
	answers, err := find(t.Index, parts, func(f plan.Written) consumed.Entry { return copiedMark(e.part(f.Name)) })
	for i, a := range answers {
		l := t.wanted[parts[i].Name]
		l.Mixed = a.Found() && !t.copies[a.Value] && parts[i].Rows > 0
		if l.copy != nil {
			t.CopiedMarks = append(t.CopiedMarks, copiedMark(e.part(parts[i].Name)).With(l.copy.identity()))
		}
	}
	return err
}

// otherHolder returns another output that has rows which a compaction has read, if any.
func (t *tracer) otherHolder(e *Entry) (other string) {
	for _, in := range e.Inputs {
		holder := cmp.Or(t.holders[in.Name], t.upstream.Name)
		if t.holders[in.Name] = holder; holder != t.upstream.Name && in.Size > 0 {
			other = holder
		}
	}
	return other
}

// originalsOf returns the parts that a compaction has read in one directory of the output. The output may have moved
// since, so it looks up both names of each.
func (t *tracer) originalsOf(ctx context.Context, e *Entry, dir string) ([]*lineage, error) {
	var names []string // in the output
	var spellings []Input
	for _, in := range e.Inputs {
		name := path.Join(dir, path.Base(in.Name))
		if len(OutputsOf(in.Name)) > 0 && strings.HasSuffix(in.Name, "/"+name) && in.Size > 0 {
			names = append(names, name)
			spellings = append(spellings, in, Input{Name: t.upstream.Name + name, Size: in.Size, Version: in.Version})
		}
	}
	evidence, err := t.Examine(ctx, spellings, &View{Loads: t.loads})
	if err != nil {
		return nil, err
	}
	originals := make([]*lineage, len(names))
	for i, name := range names {
		asRead, here := evidence[2*i], evidence[2*i+1]
		if here.Changed { // a mirror of the output has other versions
			here = Evidence{}
		}
		originals[i] = &lineage{Evidence: cmp.Or(asRead, here), copy: e}
		if !originals[i].Consumed {
			t.wanted[name] = originals[i]
		}
	}
	return originals, nil
}

// resolve returns the evidence about a part, including that about its originals. known has the results so far, by the
// first original, because all parts of a directory share them.
func (l *lineage) resolve(known map[*lineage]Evidence) Evidence {
	if len(l.originals) == 0 {
		return l.Evidence
	}
	if all, ok := known[l.originals[0]]; ok {
		return all
	}
	all := l.Evidence
	hasUnread := false
	for _, o := range l.originals {
		if o.isEmpty {
			continue
		}
		e := o.resolve(known)
		hasUnread = hasUnread || !e.Consumed
		all.Consumed = all.Consumed || e.Consumed
		all.Mixed = all.Mixed || e.Mixed || e.Changed
		all.Copied = cmp.Or(all.Copied, e.Copied)
		all.Other = cmp.Or(all.Other, e.Other)
		all.Load = cmp.Or(all.Load, e.Load)
		all.Rival = cmp.Or(all.Rival, e.Rival)
	}
	if all.Consumed && hasUnread {
		all.Consumed, all.Other, all.Mixed = false, nil, true
	}
	known[l.originals[0]] = all
	return all
}
