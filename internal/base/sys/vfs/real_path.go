package vfs

import (
	"errors"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"fletch/internal/base/sys/platform"
)

// EvalSymlinks calls FS.EvalSymlinks. Callers identify a file by the result, so outside Linux, where file systems
// usually ignore case, each element is also spelled as it is stored. On Linux, existing ledgers have the user's spelling.
func EvalSymlinks(path string) (string, error) {
	path, err := current().EvalSymlinks(path)
	if err != nil || platform.Linux {
		return path, err
	}
	return sharedSpellings().Stored(path), nil
}

// Stored returns a clean path as the file system has stored it. An element stays as it is if its directory can't be
// listed.
func (s *Spellings) Stored(path string) string {
	stored := "."
	if filepath.IsAbs(path) {
		stored = "/"
	}
	for name := range strings.SplitSeq(path, "/") {
		if name != "" && name != "." && name != ".." {
			if other, ok := errors.AsType[*SpellingError](s.checkEntry(stored, name)); ok && other.Stored != "" {
				name = other.Stored
			}
		}
		stored = filepath.Join(stored, name)
	}
	return stored
}

// spellingsTTL is how long listings are reused. A job may name thousands of files in one directory, and a service
// must neither keep their names forever nor miss that one was renamed.
const spellingsTTL = time.Second

type timedSpellings struct {
	Spellings
	expires time.Time
}

var recentSpellings atomic.Pointer[timedSpellings]

func sharedSpellings() *Spellings {
	recent := recentSpellings.Load()
	if now := time.Now(); recent == nil || now.After(recent.expires) {
		recent = &timedSpellings{expires: now.Add(spellingsTTL)}
		recentSpellings.Store(recent)
	}
	return &recent.Spellings
}
