package ledger

import (
	"maps"
	"path"
	"slices"
	"strings"

	"fletch/internal/commit/consumed"
)

// Some consumed files are known only by the hashes of their names and versions: those of version 1.9, and those that
// were adopted all at once. And a fingerprint sees through no compression but gzip. In both cases, the only way to
// recognise a file is to guess its former name.

// guess is a former name that the index has.
type guess struct {
	files []int  // that may have had it
	was   *Input // nil unless an entry has its fingerprint, which is better evidence
}

const (
	// guessDepth is how many of the last directories of a name may have moved with the file.
	guessDepth = 6
	// guessRoots is how many of the latest roots it may have moved from.
	guessRoots = 8
	// guessBatch is how many names are looked up at once.
	guessBatch = 1 << 16
)

func (s *twinSearch) guess(former, roots []string) error {
	s.lastRoots = former[max(len(former)-len(roots), 0):]
	roots = slices.Concat(former[max(len(former)-guessRoots, 0):], roots)
	s.guesses = map[string]*guess{}
	slices.Sort(roots)
	roots = slices.Compact(roots)
	var names []string
	var owners []int
	for i, f := range s.files {
		if s.Index.Len() > 0 && !s.evidence[i].Known {
			for _, name := range s.namesToTry(f, roots) {
				names, owners = append(names, name), append(owners, i)
			}
		}
		if len(names) >= guessBatch || i == len(s.files)-1 {
			if err := s.tryNames(names, owners); err != nil {
				return err
			}
			names, owners = names[:0], owners[:0]
		}
	}
	return nil
}

func (s *twinSearch) namesToTry(f Input, roots []string) (names []string) {
	for _, suffix := range compressions {
		names = append(names, uncompressed(f.Name)+suffix)
	}
	if s.ledger.head.Opaque || f.hidesContent() {
		names = append(names, formerNames(f.Name, roots)...)
	}
	return names
}

func (in Input) hidesContent() bool { return !in.Gzip && uncompressed(in.Name) != in.Name }

// formerNames returns the names that a file has had if it was compressed, moved one directory down, or moved from a
// root.
func formerNames(name string, roots []string) (names []string) {
	for _, name := range slices.Compact([]string{name, uncompressed(name)}) {
		dir, base := path.Split(name)
		above, _ := path.Split(strings.TrimSuffix(dir, "/"))
		names = append(names, name, above+base)
		for end, depth := len(name), 0; depth < guessDepth; depth++ {
			if end = strings.LastIndexByte(name[:end], '/'); end < 0 {
				break
			}
			for _, root := range roots {
				names = append(names, root+name[end+1:])
			}
		}
	}
	return names
}

func (s *twinSearch) tryNames(names []string, owners []int) error {
	answers, err := find(s.Index, len(names), func(i int) consumed.Entry { return Input{Name: names[i]}.Entry() })
	for i, a := range answers {
		f := &s.files[owners[i]]
		if a.Position < 0 || a.Version != f.Entry().Version() && !s.mayBeRewritten(f.Name, names[i]) {
			continue
		}
		if s.guesses[names[i]] == nil {
			s.guesses[names[i]] = &guess{}
		}
		s.guesses[names[i]].files = append(s.guesses[names[i]].files, owners[i])
	}
	return err
}

// mayBeRewritten reports whether a file may be a consumed one with another version: it was compressed, or copied with the
// whole input since the last run.
func (s *twinSearch) mayBeRewritten(name, was string) bool {
	hasLeft := func(root string) bool { return strings.HasPrefix(was, root) && !strings.HasPrefix(name, root) }
	return path.Ext(name) != path.Ext(was) || slices.ContainsFunc(s.lastRoots, hasLeft) && !OfOtherDates(name, was)
}

func (s *twinSearch) addGuesses() {
	for _, name := range slices.Sorted(maps.Keys(s.guesses)) {
		g := s.guesses[name]
		for _, i := range slices.Compact(g.files) {
			f := s.files[i]
			if g.was == nil || path.Ext(name) != path.Ext(f.Name) && (f.hidesContent() || g.was.hidesContent()) {
				s.evidence[i].Twins = append(s.evidence[i].Twins, Twin{Name: name, Guessed: true})
			}
		}
	}
}
