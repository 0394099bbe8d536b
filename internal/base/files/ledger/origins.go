package ledger

import (
	"slices"
	"strconv"
	"strings"

	"fletch/internal/base/files/consumed"
)

// A rebuilt output has new parts with old rows. To notice that, a reader leaves a mark for each origin of a part: what
// the part was computed from, directly or through other jobs. The mark's version is the part's commit. If a new part
// has the same origin, and the output has lost that commit, the reader already has its rows.

// sampledOrigins is how many origins of an entry get marks. A rebuild reads nearly all again, so a sample reveals it.
const sampledOrigins = 16

// SampleOrigins returns the smallest of some hashes. So the sample of a rebuild overlaps those of the runs that it
// repeats, however these have divided the input, unless nearly all its input is new.
func SampleOrigins(origins []string) []string {
	origins = slices.Compact(slices.Sorted(slices.Values(origins)))
	return slices.Clone(origins[:min(len(origins), sampledOrigins)])
}

// loadedSuffix ends an origin that a full load has read. Two of these may well read the same file, so one such origin is
// evidence only against an incremental run: see compareLoads.
const loadedSuffix = "+"

// matching returns the origins that show the same rows as some others.
func matching(origins []string) (matches []string) {
	for _, origin := range origins {
		plain, loaded := strings.CutSuffix(origin, loadedSuffix)
		if matches = append(matches, plain); !loaded {
			matches = append(matches, plain+loadedSuffix)
		}
	}
	return matches
}

// origins returns hashes of what an entry was computed from. The exact ones identify a version of an input. The loose
// ones also match a file that was corrected or compressed, but may as well match the next day's file.
func (e *Entry) origins() (exact, loose []string) {
	suffix := ""
	if e.Kind == Full {
		suffix = loadedSuffix
	}
	hash := func(text string) string { return shortHash([]byte(e.Job+"\x00"+text)) + suffix }
	for _, a := range e.Advances {
		if a.From != a.To {
			exact = append(exact, hash(a.Source+" from "+a.From))
		}
	}
	for _, in := range e.Inputs {
		if in.Bare || e.Kind != Full && in.Use != Consumed {
			continue
		}
		loose = append(loose, hash(uncompressed(in.Name)))
		if in.Head != "" {
			loose = append(loose, hash(in.Stem()+"#"+in.Head))
		}
		if version := hash(in.Stem() + "@" + in.Version); in.OnDisk() {
			exact = append(exact, version)
		} else { // the version of an object may be a hash of its content
			exact, loose = append(exact, hash(in.Name+"@"+in.Version)), append(loose, version)
		}
	}
	return exact, loose
}

// publication identifies a commit. A retry may publish its staged parts again after a restore, under other names.
func (e *Entry) publication() string {
	if len(e.Files) == 0 {
		return e.Commit
	}
	return e.Commit + "/" + e.Files[0].Name
}

func originMark(output string, e *Entry, origin string) consumed.Entry {
	return mark(e.publication(), "origin", output, e.Job, origin)
}

// runMark says that a part of a run was consumed, from any of its outputs.
func runMark(e *Entry) consumed.Entry {
	return mark("", "run", e.Job, strconv.FormatInt(e.Submitted, 10))
}

// copyMark says that rows of a commit were consumed from a compaction.
func copyMark(commit, compaction string) consumed.Entry { return mark(compaction, "copied", commit) }

// loadedMark has the latest consumed full load with an origin as its version.
func loadedMark(output string, e *Entry, origin string) consumed.Entry {
	return mark(e.publication(), "loaded origin", output, e.Job, origin)
}

// growsMark says whether a part of an incremental run was consumed since an output last lost its ledger.
func growsMark(output string, grows bool) consumed.Entry {
	return mark(strconv.FormatBool(grows), "grows", output)
}

// compare prepares the marks of an entry, and looks for other commits from which the position has its origins.
func (t *tracer) compare(l *Lineage, e *Entry) error {
	exact, loose := e.origins()
	own, inherited := t.upstream.Name, e.Origins
	if e.Kind == Full {
		inherited = []string{shortHash([]byte(e.Job + "/" + e.Name))}
		if err := t.compareLoads(l, e, exact); err != nil {
			return err
		}
	} else {
		l.Marks = append(l.Marks, growsMark(own, true))
	}
	l.Unread, l.commits, l.Origins = true, []string{e.Commit}, append(SampleOrigins(exact), inherited...)
	l.Marks = append(l.Marks, runMark(e))
	for _, origin := range append(SampleOrigins(loose), l.Origins...) {
		l.Marks = append(l.Marks, originMark(own, e, origin))
	}
	probes := []consumed.Entry{copyMark(e.Commit, "")}
	ask := func(output string, origins ...[]string) {
		for _, origin := range matching(slices.Concat(origins...)) {
			probes = append(probes, originMark(output, e, origin))
		}
	}
	ask(own, exact, loose, inherited)
	for _, output := range t.former {
		if _, known, err := t.Index.Find(runMark(e)); err != nil {
			return err
		} else if !known { // the outputs of one run have different rows from the same input
			ask(output, exact, e.Origins)
		}
	}
	return t.probe(l, probes)
}

// compareLoads looks for several full loads that an entry repeats together. Files that each load reads, such as a lookup
// table, all lead to the latest one.
func (t *tracer) compareLoads(l *Lineage, e *Entry, origins []string) error {
	answers, err := find(t.Index, origins, func(origin string) consumed.Entry {
		return loadedMark(t.upstream.Name, e, origin)
	})
	sample, repeated := SampleOrigins(origins), map[consumed.Version]bool{}
	for i, a := range answers {
		known := a.Position >= 0
		if known && !a.Same && !t.alive[a.Version] {
			repeated[a.Version] = true
		}
		if !t.loadedLater[origins[i]] && (known || slices.Contains(sample, origins[i])) {
			l.Marks = append(l.Marks, loadedMark(t.upstream.Name, e, origins[i]))
		}
		t.loadedLater[origins[i]] = true
	}
	if len(repeated) > 1 {
		for commit := range repeated {
			t.earlier[commit] = append(t.earlier[commit], l)
		}
	}
	return err
}

func (t *tracer) probe(l *Lineage, probes []consumed.Entry) error {
	answers, err := find(t.Index, probes, func(e consumed.Entry) consumed.Entry { return e })
	for _, a := range answers {
		if a.Position >= 0 && !a.Same && !t.alive[a.Version] {
			t.earlier[a.Version] = append(t.earlier[a.Version], l)
		}
	}
	return err
}
