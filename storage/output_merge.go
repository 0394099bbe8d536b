package storage

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"fletch/internal/sys/durable"
	"fletch/internal/sys/vfs"
)

// merge repeats in an output what other programs have changed in the old directory between an append's links and its
// exchange. A change that they have made in the output since then wins. Files are moved instead of linked, so a merge
// that is repeated after a crash applies no change twice.
type merge struct {
	old, output  string
	trash        string   // the directory that gets deleted files
	linked       snapshot // what the append has linked
	removed      snapshot // what it has removed of that, if it is a repair
	swappedNanos int64    // the time of the exchange, or a later one

	deleted, replaced, added []string // as in a snapshot
}

// compare finds the changes, given what the old directory has now.
func (m *merge) compare(now snapshot) {
	for name := range m.linked {
		if _, ok := now[name]; !ok {
			m.deleted = append(m.deleted, name)
		}
	}
	if slices.Contains(m.deleted, manifestName) { // a user may be removing the staging directory
		m.deleted = nil
	}
	for name, is := range now {
		if was, ok := m.linked[name]; !ok {
			m.added = append(m.added, name)
		} else if is.inode != was.inode { // a write in place reaches both directories
			m.replaced = append(m.replaced, name)
		}
	}
	m.respectRemoval(now)
	slices.Sort(m.added)
	m.added = slices.Compact(m.added)
	slices.Sort(m.replaced)
	slices.Sort(m.deleted)
	slices.Reverse(m.deleted) // files before their directories
}

// respectRemoval keeps a removed part from returning under another name. A removed directory does return if another
// program has put a file into it.
func (m *merge) respectRemoval(now snapshot) {
	parts := map[fileID]bool{}
	for name, id := range m.removed {
		parts[id] = !strings.HasSuffix(name, "/")
	}
	m.added = slices.DeleteFunc(m.added, func(name string) bool { return parts[now[name]] })
	for _, name := range m.added {
		for _, dir := range parentsOf(name) {
			if _, removed := m.removed[dir]; removed {
				m.added = append(m.added, dir)
			}
		}
	}
}

// apply makes the changes durably.
func (m *merge) apply() error {
	if len(m.deleted)+len(m.replaced)+len(m.added) == 0 {
		return nil
	}
	// Otherwise a crash of the machine could undo the exchange, but not the moves.
	if err := durable.SyncDir(filepath.Dir(m.output)); err != nil {
		return err
	}
	return errors.Join(m.each(m.deleted, m.delete), m.each(m.replaced, m.replace), m.each(m.added, m.add))
}

// each calls change with each name and its path in the output, and then syncs their directories.
func (m *merge) each(names []string, change func(name, target string) error) error {
	var directories []string
	for _, name := range names {
		err := withPathBelow(m.output, name, func(target string) error { return change(name, target) })
		if superseded := isMissing(err) || errors.Is(err, fs.ErrExist); err != nil && !superseded {
			return err
		}
		directories = append(directories, filepath.Dir(filepath.Join(m.output, name)))
	}
	slices.Sort(directories)
	for _, dir := range slices.Compact(directories) {
		if err := durable.SyncDir(dir); err != nil && !isMissing(err) {
			return err
		}
	}
	return nil
}

func (m *merge) delete(name, target string) error {
	if strings.HasSuffix(name, "/") {
		return vfs.Rmdir(target)
	}
	return m.displace(name, target, filepath.Join(m.trash, "deleted-"+randomHex()), vfs.NoReplace)
}

func (m *merge) replace(name, target string) error {
	return withPathBelow(m.old, name, func(source string) error {
		return m.displace(name, target, source, vfs.Exchange)
	})
}

func (m *merge) add(name, target string) error {
	return withPathBelow(m.old, name, func(source string) error {
		if !strings.HasSuffix(name, "/") {
			return renameNoReplace(source, target)
		}
		if err := vfs.Mkdir(target, 0o777); err != nil {
			return err
		}
		return copyPermissions(source, target)
	})
}

// displace renames a stale file. A rename has no condition, so it is undone if it has hit a newer file.
func (m *merge) displace(name, from, to string, mode vfs.RenameMode) error {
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
func (m *merge) isStale(name, path string) (bool, error) {
	info, err := vfs.Lstat(path)
	if err != nil {
		return false, err
	}
	was, is := m.linked[name], fileIDOf(info)
	stat, ok := info.Sys().(*syscall.Stat_t)
	renamed := ok && stat.Nlink > 1
	writtenBeforeSwap := was.writtenNanos < is.writtenNanos && is.writtenNanos <= m.swappedNanos
	return is == was || is.inode == was.inode && (renamed || writtenBeforeSwap), nil
}

// withPathBelow calls use with a path for a name below root. It follows no symbolic link: see linkDirectory.
func withPathBelow(root, name string, use func(path string) error) error {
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
	return withPathBelow(path, rest, use)
}
