package ledger

import (
	"maps"
	"path"
	"slices"
	"strings"

	"fletch/internal/base/files/consumed"
)

// Some consumed files are known only by the hashes of their names and versions: those that no entry
// names, as when all were adopted at once. And a fingerprint sees through no compression but gzip. In both cases, the
// only way to recognise a file is to guess its former name.

// guess is a former name that the index has.
type guess struct {
	files []int  // that may have had it
	was   *Input // nil unless an entry has its fingerprint, which is better evidence
}

const (
	// guessDepth is how many of the last directories of a name may have moved with the file.
	guessDepth = 6
	// guessRoots is how many of the latest roots, and of the inboxes, it may have moved from.
	guessRoots = 8
	// guessBatch is how many names are looked up at once.
	guessBatch = 1 << 16
)

func (s *twinSearch) guess() error {
	s.guesses = map[string]*guess{}
	roots := slices.Concat(s.formerRoots[max(len(s.formerRoots)-guessRoots, 0):], s.roots)
	slices.Sort(roots)
	roots, inboxes := slices.Compact(roots), s.inboxes()
	var names []string
	var owners []int
	for i, f := range s.files {
		if s.Index.Len() > 0 && !s.evidence[i].Known {
			for _, name := range s.namesToTry(f, roots, inboxes) {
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

// inboxes returns some directories in which new files arrive.
func (s *twinSearch) inboxes() (dirs []string) {
	note := func(inputs []Input) {
		for i := len(inputs) - 1; i >= 0 && len(dirs) < guessRoots; i-- {
			if dir, _ := path.Split(inputs[i].Name); !slices.Contains(dirs, dir) {
				dirs = append(dirs, dir)
			}
		}
	}
	note(s.files)
	for i := range slices.Backward(s.ledger.head.Entries) {
		note(s.ledger.head.Entries[i].Inputs)
	}
	return dirs
}

func (s *twinSearch) namesToTry(f Input, roots, inboxes []string) []string {
	names := []string{uncompressed(f.Name)}
	for _, suffix := range compressions {
		names = append(names, uncompressed(f.Name)+suffix)
	}
	if s.ledger.head.Opaque || f.hidesContent() {
		names = append(names, formerNames(f.Name, roots)...)
	}
	if !s.ledger.head.Opaque || f.Head == "" || f.Bare {
		return names
	}
	for _, dir := range inboxes {
		if name := dir + path.Base(f.Name); !InSeries(name, f.Name) {
			names = append(names, name)
		}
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
	answers, err := find(s.Index, names, func(name string) consumed.Entry { return Input{Name: name}.Entry() })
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
	compressed := path.Ext(name) != path.Ext(was) &&
		(path.Dir(name) == path.Dir(was) || !InSeries(path.Dir(name), path.Dir(was)))
	return compressed || slices.ContainsFunc(s.lastRoots(), hasLeft) && !OfOtherDates(name, was)
}

func (s *twinSearch) addGuesses() {
	for _, name := range slices.Sorted(maps.Keys(s.guesses)) {
		g := s.guesses[name]
		for _, i := range slices.Compact(g.files) {
			f, e := s.files[i], &s.evidence[i]
			switch {
			case g.was == nil, path.Ext(name) != path.Ext(f.Name) && (f.hidesContent() || g.was.hidesContent()):
				e.Twins = append(e.Twins, Twin{Name: name, Guessed: true})
			case uncompressed(name) == uncompressed(f.Name) && !f.SameContent(*g.was):
				e.Twins = append(e.Twins, Twin{Name: name, Changed: true})
			}
		}
	}
}

// followNeighbours finds files that have both moved and changed, from where the others in their directory have come.
func (s *twinSearch) followNeighbours() error {
	neighbours := map[string]string{} // the former name of one file, by its directory
	for i, f := range s.files {
		for _, twin := range s.evidence[i].Twins {
			dir, _ := path.Split(f.Name)
			was, base := path.Split(uncompressed(twin.Name))
			if base == f.Stem() && !s.common[i] && !InSeries(dir, was) {
				neighbours[dir] = twin.Name
			}
		}
	}
	var names []string
	var owners []int
	for i, f := range s.files {
		dir, base := path.Split(f.Name)
		if was, _ := path.Split(neighbours[dir]); was != "" && len(s.evidence[i].Twins) == 0 && f.Head != "" {
			names, owners = append(names, was+base, was+f.Stem()), append(owners, i, i)
		}
	}
	answers, err := find(s.Index, names, func(name string) consumed.Entry { return Input{Name: name}.Entry() })
	for i, a := range answers {
		if a.Position >= 0 {
			dir, _ := path.Split(s.files[owners[i]].Name)
			s.evidence[owners[i]].Twins = []Twin{{Name: names[i], Changed: true, Neighbour: neighbours[dir]}}
		}
	}
	return err
}
