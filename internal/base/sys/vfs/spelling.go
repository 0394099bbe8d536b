package vfs

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// SpellingError means that a file system has stored a name in another spelling. It then takes both for one name, as
// those of macOS and Windows do with case, and some also with the Unicode forms of accents.
type SpellingError struct {
	Name   string
	Stored string // empty if unknown
}

func (e *SpellingError) Error() string {
	other := "another name that differs only in case or Unicode form"
	if e.Stored != "" {
		other = fmt.Sprintf("%+q", e.Stored)
	}
	return fmt.Sprintf("this file system can't tell %+q from %s", e.Name, other)
}

// Spellings checks that names are stored as they are spelled. It asks the file system, because the same system may
// mount both kinds. It lists a directory again only for a name that it has not seen there. The zero value is ready to
// use, and is safe for concurrent use.
type Spellings struct {
	listed sync.Map // the sorted names in each directory
}

// Check returns a *SpellingError if the file system finds a path below root under another spelling. It ignores the
// elements that don't exist, so call it after they were made.
func (s *Spellings) Check(root, below string) error {
	if below = filepath.Clean(below); below == "." {
		return nil
	}
	dir := root
	for name := range strings.SplitSeq(below, "/") {
		if err := s.checkEntry(dir, name); err != nil {
			return err
		}
		dir = filepath.Join(dir, name)
	}
	return nil
}

func (s *Spellings) checkEntry(dir, name string) error {
	if names, ok := s.listed.Load(dir); ok && hasName(names.([]string), name) {
		return nil
	}
	entries, err := ReadDir(dir)
	if err != nil {
		return unlessMissing(err)
	}
	names := make([]string, len(entries))
	for i, e := range entries {
		names[i] = e.Name()
	}
	if s.listed.Store(dir, names); hasName(names, name) {
		return nil
	}
	found, err := Lstat(filepath.Join(dir, name))
	if err != nil {
		return unlessMissing(err)
	}
	for _, e := range entries {
		if info, err := e.Info(); strings.EqualFold(e.Name(), name) || err == nil && SameFile(info, found) {
			return &SpellingError{name, e.Name()}
		}
	}
	return &SpellingError{Name: name}
}

func hasName(sorted []string, name string) bool {
	_, found := slices.BinarySearch(sorted, name)
	return found
}

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
