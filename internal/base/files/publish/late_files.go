package publish

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"fletch/internal/base/files/dirmerge"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/durable"
	"fletch/internal/base/sys/platform"
	"fletch/internal/base/sys/vfs"
)

// Late files are those that other programs add, replace or delete between an append's links and its exchange. The
// append stores a snapshot of its links, so any process can merge them: the publisher, its next try, or a clean-up.
//
// A directory that is being removed must not be merged, or all its files would count as deleted. So the snapshot is
// durably renamed before the removal begins, and a merge looks for it only after it has read the directory.
const (
	linkedName  = "linked-"
	mergedName  = "merged-"
	removedName = "removed-" // the links that the commit has removed again
)

// snapshotPath returns the path of a swap directory's snapshot, whose kind is one of these names.
func (s *staging) snapshotPath(kind, swap string) string {
	return filepath.Join(s.dir, kind+swapID(swap))
}

// keepLateFiles merges the directory that an append has swapped out.
func (o *dirOutput) keepLateFiles(old string, fresh bool) error {
	if err := o.staging.mergeLateFiles(old, fresh); err != nil {
		return fmt.Errorf("output %s %w, but may lack changes that others have just made; if the clean-up can't "+
			"apply them either, take their files from %s: %w", o.path, ErrPublished, o.staging.unmerged(), err)
	}
	return nil
}

// keepForeignFiles keeps the files that would have stopped a replacement, had they been there when it looked.
func (o *dirOutput) keepForeignFiles(old string) error {
	now, err := dirmerge.TakeSnapshot(old)
	foreign := dirmerge.Snapshot{}
	for name, id := range now {
		if strings.HasSuffix(name, "/") || manifest.IsReplaceable(path.Base(name)) {
			continue
		}
		foreign[name] = id
		for _, dir := range dirmerge.ParentsOf(name) {
			foreign[dir] = dirmerge.FileID{}
		}
	}
	if err == nil {
		m := &dirmerge.Merge{Old: old, Output: o.path, Trash: o.staging.dir}
		m.Compare(foreign)
		err = m.Apply()
	}
	if err != nil && !localfs.IsMissing(err) { // another process may have cleaned up
		return fmt.Errorf("output %s %w, but may lack files that others have just added: %w", o.path, ErrPublished, err)
	}
	return nil
}

// unmerged returns the path at which a clean-up leaves an old directory that it can't merge.
func (s *staging) unmerged() string {
	return filepath.Join(filepath.Dir(s.output), "."+filepath.Base(s.output)+".before-"+s.job)
}

// mergeLateFiles deletes parts only if the swap is fresh. Later, a user may have begun to remove the staging directory,
// which must not cost committed rows.
func (s *staging) mergeLateFiles(old string, fresh bool) error {
	m, err := s.findLateFiles(old)
	if merged, failed := localfs.IsTaken(s.snapshotPath(mergedName, old)); merged || failed != nil {
		return failed
	}
	info, failed := vfs.Lstat(old)
	if localfs.IsMissing(failed) || failed == nil && !info.IsDir() { // another process may have cleaned up
		return nil
	}
	if err = errors.Join(err, failed); err != nil {
		return err
	}
	if !fresh {
		m.Deleted = slices.DeleteFunc(m.Deleted, func(name string) bool { return manifest.IsWritten(path.Base(name)) })
	}
	if err := m.Apply(); err != nil {
		return err
	}
	if fresh { // the publisher flushes the drive next, with the output's name
		return s.markMerged(old, durable.SyncDirToDrive)
	}
	return s.markMerged(old, durable.SyncDir)
}

func (s *staging) findLateFiles(old string) (*dirmerge.Merge, error) {
	info, err := vfs.Lstat(old)
	if err != nil {
		return nil, err
	}
	now, err := dirmerge.TakeSnapshot(old)
	if err != nil {
		return nil, err
	}
	m := &dirmerge.Merge{Old: old, Output: s.output, Trash: s.dir}
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		m.SwappedNanos = platform.ChangeTime(stat).Nano()
	}
	if m.Removed, err = dirmerge.ReadSnapshot(s.snapshotPath(removedName, old)); err != nil && !localfs.IsMissing(err) {
		return nil, err
	}
	m.Linked, err = dirmerge.ReadSnapshot(s.snapshotPath(linkedName, old))
	if localfs.IsMissing(err) || !strings.HasSuffix(old, inodeSuffix(info)) {
		m.Linked, err = guessLinked(old, now)
	}
	m.Compare(now)
	return m, err
}

// guessLinked stands in for the snapshot if that is missing, or if the swapped directory had just taken the place
// of the one that was linked. All files but those in its manifest then count as added.
func guessLinked(old string, now dirmerge.Snapshot) (dirmerge.Snapshot, error) {
	m, err := readManifest(old)
	if m.Quarantine != nil { // a repair may have removed it from the output
		m.Parts = append(m.Parts, *m.Quarantine)
	}
	linked := dirmerge.Snapshot{}
	for _, p := range m.Parts {
		if id, ok := now[p.Name]; ok {
			linked[p.Name] = id
		}
	}
	return linked, err
}

func (s *staging) markMerged(old string, sync func(dir string) error) error {
	err := vfs.Rename(s.snapshotPath(linkedName, old), s.snapshotPath(mergedName, old), vfs.Replace)
	if err == nil {
		err = sync(s.dir)
	}
	if localfs.IsMissing(err) {
		return nil
	}
	return err
}

// resumeAppend repeats keepLateFiles for an output that another call has swapped, because that call may have failed or
// died after the swap.
func (o *dirOutput) resumeAppend() error {
	if o.loc.Mode != plan.Append {
		return nil
	}
	swapped, err := o.staging.swappedOut()
	unmerged := o.staging.unmerged() // a clean-up may have moved the directory there
	if _, none := vfs.Lstat(unmerged); err != nil || len(swapped) == 0 && localfs.IsMissing(none) {
		return err
	}
	current, _, err := o.acquire()
	if _, gone := vfs.Lstat(o.staging.dir); err != nil && localfs.IsMissing(gone) { // another process has ended the job
		return nil
	} else if err != nil {
		return err
	}
	defer current.Close()
	if appended, err := o.staging.isAppendedTo(current); !appended {
		return err
	}
	for _, old := range append(swapped, unmerged) {
		if err := o.keepLateFiles(old, false); err != nil {
			return err
		}
	}
	vfs.RemoveAll(unmerged) //nolint:errcheck // the output has all its files
	return nil
}

func (s *staging) swappedOut() ([]string, error) {
	swaps, err := s.swaps()
	maps.DeleteFunc(swaps, func(_ string, swapped bool) bool { return !swapped })
	return slices.Sorted(maps.Keys(swaps)), err
}

// isAppendedTo reports whether the output has the job's append. Unlike isIn, it is false once that was replaced.
func (s *staging) isAppendedTo(output vfs.File) (bool, error) {
	m, err := readManifest(output.StablePath())
	return m.HasResultOf(s.job), err
}

// rescueLateFiles merges what the job's publishers have left unmerged. It must succeed before the staging directory is
// removed.
func (s *staging) rescueLateFiles() error {
	entries, err := vfs.ReadDir(s.dir)
	if err != nil && !localfs.IsUnseen(err) {
		return err
	}
	if !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return strings.HasPrefix(e.Name(), linkedName) }) {
		return nil
	}
	if err := s.fenceSwaps(""); err != nil {
		return err
	}
	swapped, err := s.swappedOut()
	for _, old := range swapped {
		if failed := s.rescue(old); failed != nil && localfs.RenameNoReplace(old, s.unmerged()) != nil {
			return fmt.Errorf("keep the changes that others have made to %s during an append: %w", s.output, failed)
		}
	}
	return err
}

// rescue needs no sole access, which a frozen publisher may have: to another append, a merge is like any program's changes.
func (s *staging) rescue(old string) error {
	if pending, err := localfs.IsTaken(s.snapshotPath(linkedName, old)); !pending {
		return err
	}
	current, _, err := lockDir(s.output)
	if localfs.IsMissing(err) {
		return s.markMerged(old, durable.SyncDir)
	} else if err != nil {
		return err
	}
	defer current.Close()
	if appended, err := s.isAppendedTo(current); err != nil {
		return err
	} else if !appended {
		return s.markMerged(old, durable.SyncDir)
	}
	return s.mergeLateFiles(old, false)
}
