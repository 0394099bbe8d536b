package storage

import (
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"fletch/fault"
	"fletch/internal/files/manifest"
	"fletch/internal/sys/vfs"
)

// snapshot has the files below a directory, by their relative paths. The path of a directory ends in a slash, and its
// value is zero. Pages of the ledger are left out, because only a commit may add or remove them.
type snapshot map[string]fileID

type fileID struct {
	inode        uint64
	writtenNanos int64
}

func fileIDOf(info fs.FileInfo) fileID { return fileID{stampOf(info).inode, info.ModTime().UnixNano()} }

// parentsOf returns the names of the directories above a name in a snapshot.
func parentsOf(name string) (parents []string) {
	for dir := filepath.Dir(filepath.Clean(name)); dir != "."; dir = filepath.Dir(dir) {
		parents = append(parents, dir+"/")
	}
	return parents
}

func takeSnapshot(dir string) (snapshot, error) {
	s := snapshot{}
	return s, s.add(dir, "")
}

func (s snapshot) add(path, prefix string) error {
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
			s[name+"/"] = fileID{}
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

// write stores the snapshot in a new file. It is not JSON, because names need not be UTF-8.
func (s snapshot) write(path string) error {
	var text []byte
	for _, name := range slices.Sorted(maps.Keys(s)) {
		text = fmt.Appendf(text, "%d %d %s\x00", s[name].inode, s[name].writtenNanos, name)
	}
	return writeFile(path, text)
}

func readSnapshot(path string) (snapshot, error) {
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

func parseSnapshot(text string) (_ snapshot, ok bool) {
	s := snapshot{}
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
		s[fields[2]], text = fileID{inode, written}, rest
	}
	return s, true
}
