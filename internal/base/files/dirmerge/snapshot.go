// Package dirmerge records the files of a directory, and carries what has changed there since over to a copy. A commit
// that swaps an output needs it for the files that others have written meanwhile: see docs/format/output.md.
package dirmerge

import (
	"fmt"
	"io/fs"
	"maps"
	"math"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/sys/vfs"
)

// Snapshot has the files below a directory, by their relative paths. The path of a directory ends in a slash, and its
// value is zero. Pages of the ledger are left out, because only a commit may add or remove them.
type Snapshot map[string]FileID

// FileID tells a file from one that has replaced it. It is zero for a directory.
type FileID struct {
	inode        uint64
	writtenNanos int64
}

func fileIDOf(info fs.FileInfo) FileID {
	return FileID{localfs.StampOf(info).Inode, info.ModTime().UnixNano()}
}

// ParentsOf returns the names of the directories above a name in a snapshot.
func ParentsOf(name string) (parents []string) {
	for dir := filepath.Dir(filepath.Clean(name)); dir != "."; dir = filepath.Dir(dir) {
		parents = append(parents, dir+"/")
	}
	return parents
}

// TakeSnapshot records all that is below a directory.
func TakeSnapshot(dir string) (Snapshot, error) {
	s := Snapshot{}
	return s, s.add(dir, "")
}

func (s Snapshot) add(path, prefix string) error {
	dir, err := vfs.OpenDir(path)
	if err != nil {
		return err
	}
	defer dir.Close()
	path = dir.StablePath()
	entries, err := vfs.ReadDir(path)
	if err != nil {
		return err
	}
	for _, e := range entries {
		name := prefix + e.Name()
		if e.IsDir() {
			s[name+"/"] = FileID{}
			err = s.add(filepath.Join(path, e.Name()), name+"/")
		} else if !manifest.IsPage(name) {
			var info fs.FileInfo
			if info, err = e.Info(); err == nil {
				s[name] = fileIDOf(info)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Write stores the snapshot in a new file. It is not JSON, because names need not be UTF-8.
func (s Snapshot) Write(path string) error {
	var text []byte
	for _, name := range slices.Sorted(maps.Keys(s)) {
		text = fmt.Appendf(text, "%d %d %s\x00", s[name].inode, s[name].writtenNanos, name)
	}
	return localfs.WriteFile(path, text)
}

// ReadSnapshot reads the file of Snapshot.Write.
func ReadSnapshot(path string) (Snapshot, error) {
	text, err := vfs.ReadRegular(path, manifest.MaxBytes)
	if err != nil {
		return nil, err
	}
	s, ok := parseSnapshot(string(text))
	if !ok {
		return nil, fault.Permanentf("%s is damaged", path)
	}
	return s, nil
}

func parseSnapshot(text string) (_ Snapshot, ok bool) {
	s := Snapshot{}
	for text != "" {
		entry, rest, ended := strings.Cut(text, "\x00")
		fields := strings.SplitN(entry, " ", 3)
		if !ended || len(fields) != 3 || !filepath.IsLocal(fields[2]) {
			return nil, false
		}
		inode, badInode := strconv.ParseUint(fields[0], 10, 64)
		written, badTime := strconv.ParseInt(fields[1], 10, 64)
		if badInode != nil || badTime != nil {
			return nil, false
		}
		s[fields[2]], text = FileID{inode, written}, rest
	}
	return s, true
}

// Files returns the names of a snapshot that are not those of directories, in any order.
func (s Snapshot) Files() []string {
	isDirectory := func(name string) bool { return strings.HasSuffix(name, "/") }
	return slices.DeleteFunc(slices.Collect(maps.Keys(s)), isDirectory)
}

// NextPart returns the number that follows those of the parts in a snapshot.
func (s Snapshot) NextPart() (next int) {
	for name := range s {
		if n, _, ok := manifest.PartNumber(path.Base(name)); ok && n < math.MaxInt32 {
			next = max(next, n+1)
		}
	}
	return next
}
