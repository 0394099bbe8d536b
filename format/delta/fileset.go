package delta

import (
	"hash/maphash"

	"fletch/format/internal/table"
)

// maxActions limits a fileSet to about a gigabyte.
const maxActions = 10_000_000

// fileSet reconciles file actions, which it gets from the newest version to the oldest. An add action hides all older ones of its path. A
// remove action hides only the one with the same deletion vector.
type fileSet struct {
	store   table.Store
	seeds   [2]maphash.Seed
	added   map[digest]addition // by path
	removed map[digest]int64    // the newest version, by path and vector
}

// digest stands for a name, which would take several times the memory.
type digest [2]uint64

type addition struct {
	file    digest // of the path and the vector
	version int64
}

func newFileSet(store table.Store) *fileSet {
	return &fileSet{store, [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}, map[digest]addition{}, map[digest]int64{}}
}

// add reports whether no action so far hides the file.
func (s *fileSet) add(a *fileAction, version int64) (live bool, err error) {
	path, file, err := s.keys(a)
	if err != nil {
		return false, err
	}
	first, hidden := s.added[path]
	if !hidden {
		s.added[path] = addition{file, version}
	} else if first.version == version && first.file != file {
		return false, damaged("the file %.200q is added with two deletion vectors", a.Path)
	}
	return !hidden && s.removed[file] <= version, nil
}

// remove reports whether this is the newest action of the file with its vector.
func (s *fileSet) remove(a *fileAction, version int64) (newest bool, err error) {
	path, file, err := s.keys(a)
	if _, again := s.removed[file]; err != nil || again {
		return false, err
	}
	if s.added[path] == (addition{file, version}) { // the protocol forbids it, and gives the actions of a commit no order
		return false, damaged("the file %.200q is both added and removed", a.Path)
	}
	s.removed[file] = version
	return s.added[path].file != file, nil
}

// keys returns the same digests for all spellings of a path.
func (s *fileSet) keys(a *fileAction) (path, file digest, err error) {
	if len(s.added)+len(s.removed) >= maxActions {
		return path, file, table.Errorf("the log names more than %d files: compact the table, and write a checkpoint", maxActions)
	}
	location, err := locate(s.store.Root, a.Path)
	if r, err := s.store.File(location, 0); err == nil { // an unreachable file matters only if it is read
		location = r.Path
	}
	withVector := [2]string{location, a.DeletionVector.id()}
	for i, seed := range s.seeds {
		path[i], file[i] = maphash.String(seed, location), maphash.Comparable(seed, withVector)
	}
	return path, file, err
}
