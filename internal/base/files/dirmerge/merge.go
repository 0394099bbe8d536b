package dirmerge

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/sys/durable"
	"fletch/internal/base/sys/vfs"
)

// Merge repeats in an output what other programs have changed in the old directory between an append's links and its
// exchange. A change that they have made in the output since then wins. Files are moved instead of linked, so a merge
// that is repeated after a crash applies no change twice.
type Merge struct {
	Old, Output  string
	Trash        string   // the directory that gets deleted files
	Linked       Snapshot // what the append has linked
	Removed      Snapshot // what it has removed of that
	SwappedNanos int64    // the time of the exchange, or a later one

	Deleted, replaced, added []string // as in a snapshot
}

// Compare finds the changes, given what the old directory has now.
func (m *Merge) Compare(now Snapshot) {
	for name := range m.Linked {
		if _, ok := now[name]; !ok {
			m.Deleted = append(m.Deleted, name)
		}
	}
	if slices.Contains(m.Deleted, manifest.Name) { // a user may be removing the staging directory
		m.Deleted = nil
	}
	for name, is := range now {
		if was, ok := m.Linked[name]; !ok {
			m.added = append(m.added, name)
		} else if is.inode != was.inode { // a write in place reaches both directories
			m.replaced = append(m.replaced, name)
		}
	}
	m.respectRemoval(now)
	slices.Sort(m.added)
	m.added = slices.Compact(m.added)
	slices.Sort(m.replaced)
	slices.Sort(m.Deleted)
	slices.Reverse(m.Deleted) // files before their directories
}

// respectRemoval keeps a removed part from returning under another name. A removed directory does return if another
// program has put a file into it.
func (m *Merge) respectRemoval(now Snapshot) {
	parts := map[FileID]bool{}
	for name, id := range m.Removed {
		parts[id] = !strings.HasSuffix(name, "/")
	}
	m.added = slices.DeleteFunc(m.added, func(name string) bool { return parts[now[name]] })
	for _, name := range m.added {
		for _, dir := range ParentsOf(name) {
			if _, removed := m.Removed[dir]; removed {
				m.added = append(m.added, dir)
			}
		}
	}
}

// Apply makes the changes durably.
func (m *Merge) Apply() error {
	if len(m.Deleted)+len(m.replaced)+len(m.added) == 0 {
		return nil
	}
	// Otherwise a crash of the machine could undo the exchange, but not the moves.
	if err := durable.SyncDir(filepath.Dir(m.Output)); err != nil {
		return err
	}
	return errors.Join(m.each(m.Deleted, m.delete), m.each(m.replaced, m.replace), m.each(m.added, m.add))
}

// each calls change with each name and its path in the output, and then syncs their directories.
func (m *Merge) each(names []string, change func(name, target string) error) error {
	var directories []string
	for _, name := range names {
		err := WithPathBelow(m.Output, name, func(target string) error { return change(name, target) })
		if superseded := localfs.IsMissing(err) || errors.Is(err, fs.ErrExist); err != nil && !superseded {
			return err
		}
		directories = append(directories, filepath.Dir(filepath.Join(m.Output, name)))
	}
	slices.Sort(directories)
	for _, dir := range slices.Compact(directories) {
		if err := durable.SyncDir(dir); err != nil && !localfs.IsMissing(err) {
			return err
		}
	}
	return nil
}

func (m *Merge) delete(name, target string) error {
	if strings.HasSuffix(name, "/") {
		return vfs.Rmdir(target)
	}
	return m.displace(name, target, filepath.Join(m.Trash, "deleted-"+localfs.RandomHex()), vfs.NoReplace)
}

func (m *Merge) replace(name, target string) error {
	return WithPathBelow(m.Old, name, func(source string) error {
		return m.displace(name, target, source, vfs.Exchange)
	})
}

func (m *Merge) add(name, target string) error {
	return WithPathBelow(m.Old, name, func(source string) error {
		if !strings.HasSuffix(name, "/") {
			return localfs.RenameNoReplace(source, target)
		}
		if err := vfs.Mkdir(target, 0o777); err != nil {
			return err
		}
		return localfs.CopyPermissions(source, target)
	})
}

// displace renames a stale file. A rename has no condition, so it is undone if it has hit a newer file.
func (m *Merge) displace(name, from, to string, mode vfs.RenameMode) error {
	if stale, err := m.isStale(name, from); !stale {
		return err
	}
	if err := vfs.Rename(from, to, mode); err != nil {
		return err
	}
	stale, err := m.isStale(name, to)
	if stale {
		return nil
	}
	return errors.Join(err, vfs.Rename(to, from, mode))
}

// isStale reports whether a path has the file that was linked under a name, and no later write would be lost with it.
func (m *Merge) isStale(name, path string) (bool, error) {
	info, err := vfs.Lstat(path)
	if err != nil {
		return false, err
	}
	was, is := m.Linked[name], fileIDOf(info)
	stat, ok := info.Sys().(*syscall.Stat_t)
	renamed := ok && stat.Nlink > 1
	writtenBeforeSwap := was.writtenNanos < is.writtenNanos && is.writtenNanos <= m.SwappedNanos
	return is == was || is.inode == was.inode && (renamed || writtenBeforeSwap), nil
}

// WithPathBelow calls use with a path for a name below root. It follows no symbolic link: see linkDirectory.
func WithPathBelow(root, name string, use func(path string) error) error {
	dir, err := vfs.OpenDir(root)
	if err != nil {
		return err
	}
	defer dir.Close()
	first, rest, _ := strings.Cut(filepath.Clean(name), "/")
	path := filepath.Join(dir.StablePath(), first)
	if rest == "" {
		return use(path)
	}
	return WithPathBelow(path, rest, use)
}
