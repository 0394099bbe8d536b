package ledger

import (
	"context"
	"slices"

	"fletch/internal/base/files/consumed"
)

// Twin is a consumed file that may have had the rows of a listed one.
type Twin struct {
	Name string // empty if its page is lost
	// Identical says that their sizes, times and fingerprints are equal.
	Identical bool
	// Guessed says that their contents can't be compared.
	Guessed bool
	// Changed says that their contents differ, although the listed file seems to be this one under a new name.
	Changed bool
	// Neighbour is the twin of another listed file, if only its move suggests that. It then has to be gone too.
	Neighbour string
	// Gone says that no file has its name now. The caller of Examine sets it.
	Gone bool
}

// The index has a mark for each consumed content, so a run reads pages only if a file has a twin. Content is common if
// several files have had it, or it is only a header. It then identifies a file only together with its name or time.

func contentMark(in Input) consumed.Entry { return mark("", "content", in.Head) }
func commonMark(in Input) consumed.Entry  { return mark("", "common", in.Head) }
func nameMark(in Input) consumed.Entry    { return mark("", "common name", in.Head, in.Stem()) }
func timeMark(in Input) consumed.Entry    { return mark("", "common time", in.Head, in.Version) }

// distinctiveMark returns the least that identifies a file without a look at the entries.
func distinctiveMark(in Input) consumed.Entry {
	if in.Bare {
		return timeMark(in)
	}
	return contentMark(in)
}

// likenesses returns keys under which similar files meet, the most specific first.
func likenesses(in Input) [5]string {
	stem, time := "/"+in.Stem(), "@"+in.Version
	return [...]string{in.Head + stem + time, in.Head + time, in.Head + stem, in.Head + "+" + in.Tail, in.Head}
}

// Places among the likenesses.
const byNameAndTime, byName = 0, 2

// maxTwins is how many consumed files are compared for each likeness.
const maxTwins = 8

// twinSearch finds the twins of listed files in one pass over the entries.
type twinSearch struct {
	*Position
	files    []Input
	evidence []Evidence

	seen    []bool             // by file: its content is in the index
	common  []bool             // likewise
	similar map[string][]Input // by the likenesses of the files that may have twins
	open    map[string]int     // how many of them still lack a twin, by the best likeness that they can hope for
	guesses map[string]*guess  // by the name of the consumed file
}

func (p *Position) findTwins(ctx context.Context, files []Input, evidence []Evidence) error {
	s := twinSearch{Position: p, files: files, evidence: evidence, similar: map[string][]Input{}, open: map[string]int{}}
	suspects, err := s.askIndex()
	if err == nil {
		err = s.guess()
	}
	if err == nil && len(suspects)+len(s.guesses) > 0 {
		err = s.scan(ctx)
	}
	if err != nil {
		return err
	}
	for _, i := range suspects {
		s.compare(i)
	}
	s.addGuesses()
	s.markCommon()
	return s.followNeighbours()
}

// askIndex returns the files that may have twins.
func (s *twinSearch) askIndex() (suspects []int, _ error) {
	var err error
	ask := func(entry func(Input) consumed.Entry, needed bool) []bool {
		has := make([]bool, len(s.files))
		if needed && err == nil {
			var answers []consumed.Query
			answers, err = find(s.Index, s.files, entry)
			for i, a := range answers {
				has[i] = a.Position >= 0
			}
		}
		return has
	}
	s.seen = ask(contentMark, s.Index.Len() > 0)
	s.common = ask(commonMark, slices.Contains(s.seen, true))
	sameName, sameTime := ask(nameMark, slices.Contains(s.common, true)), ask(timeMark, slices.Contains(s.common, true))
	for i, f := range s.files {
		keys := likenesses(f)
		switch {
		case !s.seen[i] || s.evidence[i].Same:
			continue
		case !s.common[i] || sameTime[i] && f.OnDisk():
			s.open[keys[byNameAndTime]]++
		case sameName[i]:
			s.open[keys[byName]]++
		default:
			continue
		}
		suspects = append(suspects, i)
		for _, key := range keys {
			s.similar[key] = nil
		}
	}
	return suspects, err
}

// scan reads entries until each suspect has its best twin, and each guess is checked.
func (s *twinSearch) scan(ctx context.Context) error {
	renamed, unchecked := map[[2]string]bool{}, len(s.guesses)
	return s.ledger.each(ctx, 0, func(e *Entry) bool {
		for _, in := range e.Inputs {
			if e.Position != s.Name || in.Head == "" {
				continue
			}
			if g := s.guesses[in.Name]; g != nil && g.was == nil {
				g.was = &in
				unchecked--
			}
			if _, wanted := s.similar[in.Head]; wanted && !renamed[[2]string{in.Name, in.Head}] {
				renamed[[2]string{in.Was, in.Head}] = true
				s.collect(in)
			}
		}
		return len(s.open) > 0 || unchecked > 0
	})
}

func (s *twinSearch) collect(in Input) {
	for _, key := range likenesses(in) {
		if found, wanted := s.similar[key]; wanted && len(found) < maxTwins {
			s.similar[key] = append(found, in)
		}
		if s.open[key]--; s.open[key] <= 0 {
			delete(s.open, key)
		}
	}
}

// compare adds the twins of a suspect to its evidence.
func (s *twinSearch) compare(i int) {
	f, e := s.files[i], &s.evidence[i]
	for _, key := range likenesses(f) {
		for _, was := range s.similar[key] {
			sameTime := f.hasTimeOf(was)
			sameName := f.Stem() == was.Stem() && !InSeries(f.Name, was.Name)
			twin := Twin{Name: was.Name, Changed: !f.SameContent(was)}
			twin.Identical = sameTime && f.Size == was.Size && f.Head == was.Head && f.Tail == was.Tail
			alike := sameTime || sameName || !s.common[i] || f.OnDisk() && f.Version == was.Version && !f.Bare
			if twin.Changed { // only their beginnings are equal
				alike = sameName && !s.common[i]
			}
			if alike && !slices.Contains(e.Twins, twin) {
				e.Twins = append(e.Twins, twin)
			}
		}
	}
	if len(s.similar[f.Head]) == 0 && s.ledger.lostPage != "" && !s.common[i] {
		e.Twins = append(e.Twins, Twin{Gone: true})
	}
}

// markCommon prepares the marks of content that is common, or becomes so if a file is read.
func (s *twinSearch) markCommon() {
	listed := map[string]int{}
	for _, f := range s.files {
		listed[f.Head]++
	}
	for i, f := range s.files {
		if f.Head == "" || !s.seen[i] && listed[f.Head] == 1 && !f.Bare {
			continue
		}
		marks := &s.evidence[i].Marks
		*marks = append(*marks, nameMark(f), timeMark(f))
		if f.Bare {
			*marks = append(*marks, commonMark(f))
		}
		if s.common[i] || len(s.similar[f.Head]) == 0 && listed[f.Head] == 1 {
			continue
		}
		marks = &s.evidence[i].ReadMarks
		*marks = append(*marks, commonMark(f))
		for _, was := range s.similar[f.Head] {
			*marks = append(*marks, nameMark(was), timeMark(was))
		}
	}
}
