package publish

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"fletch/fault"
	"fletch/internal/base/diag/failpoint"
	"fletch/internal/base/files/dirmerge"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/tempdir"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/durable"
	"fletch/internal/base/sys/vfs"
)

// An output that replaces or extends a directory is swapped with it atomically (RENAME_EXCHANGE), so the path always names
// a complete directory. The old one is removed with the staging directory:
//
//	.<base>.fletch-<job>/previous                       identifies the directory that had the name when the job began
//	.<base>.fletch-<job>/swap-<16 hex digits>-<inode>/  gets the output's name, and then holds what was there before, which has this inode
//
// An exchange has no condition, and a second one would undo the first. The invariants of dirOutput hold, and these:
//
//  1. Each call assembles a directory of its own, of hard links, and exchanges it at most once, from a name that no other call uses for that.
//     So a stale publisher can't bring the old directory back.
//  2. A publisher has sole access to the old directory from its checks until the exchange. So what it replaces or extends is what it
//     has checked: see lock.go.
//  3. With that access, it first looks for its own commit in the manifest. So a repeated commit adds nothing.
//  4. An append also locks the new directory before the exchange, and holds that lock until it has merged what other
//     programs have changed in the old directory meanwhile.
//
// A crash before the exchange leaves the old output, and an unused directory in the staging directory. A crash after it leaves the new output,
// and the old one in the staging directory. The next call or the clean-up recognises the old one by its inode, and
// merges it: see late_files.go.
const (
	previousName = "previous"
	swapName     = "swap-"
	maxIdentity  = 100 // bytes
)

// recordPrevious records in a new staging directory the identity of the existing output. If there is one, it checks that the file
// system can exchange directories, before any work is done.
func recordPrevious(staging, path string, loc plan.Location) error {
	if loc.Mode == plan.Create {
		return nil
	}
	was, err := identity(path)
	if err == nil && was != "" {
		if err = checkCompatible(path, loc); err == nil {
			err = probeSwap(staging, path, loc.Mode)
		}
	}
	if err != nil {
		return err
	}
	return localfs.WriteFile(filepath.Join(staging, previousName), []byte(was))
}

// checkCompatible refuses to append parts that could not be read together with the existing ones.
func checkCompatible(path string, loc plan.Location) error {
	m, err := readManifest(path)
	if err != nil {
		return err
	}
	return ledger.CheckCompatible(m, path, loc, sizesIn(path))
}

// probeSwap tries the operations of swap on scratch directories. The kernel lets users link only the files that they own or may
// write to (fs.protected_hardlinks), so it also links a sample of the files that are to stay.
func probeSwap(staging, path string, mode plan.Mode) error {
	a, b := filepath.Join(staging, "try-a"), filepath.Join(staging, "try-b")
	file, link := filepath.Join(a, "file"), filepath.Join(a, "link")
	err := errors.Join(vfs.Mkdir(a, 0o777), vfs.Mkdir(b, 0o777), vfs.WriteFile(file, nil, 0o600))
	if err == nil {
		if err = vfs.Link(file, link); err != nil {
			return fault.Permanentf("this file system can't exchange directories with their files, because it has no hard "+
				"links: remove the output first, or choose another: %w", err)
		}
		if err = trySwap(a, b); err != nil {
			return fault.Permanentf("this file system can't exchange directories atomically (%w): add "+
				"sink.CommitByManifest() to the job's output, or remove the output first; with that option, other "+
				"programs that list the directory during a commit may see only some of the new files, or both old "+
				"and new ones", err)
		}
		err = localfs.CopyPermissions(path, a)
	}
	if err == nil && mode == plan.Append {
		err = probeLinks(path, b)
	}
	return errors.Join(err, vfs.RemoveAll(a), vfs.RemoveAll(b))
}

// trySwap exchanges two directories, and checks that it has happened. Some file systems report success, but ignore the
// flag: they replace one directory by the other, or do nothing.
func trySwap(a, b string) error {
	const fromA, fromB = "from-a", "from-b"
	err := errors.Join(
		vfs.WriteFile(filepath.Join(a, fromA), nil, 0o600), vfs.WriteFile(filepath.Join(b, fromB), nil, 0o600))
	if err == nil {
		err = vfs.Rename(a, b, vfs.Exchange)
	}
	if err != nil {
		return err
	}
	// The kernel swaps its cached names after a success, so a lookup proves nothing. A listing asks the file system.
	has := func(dir, name string) bool {
		entries, failed := vfs.ReadDir(dir)
		if !localfs.IsMissing(failed) {
			err = cmp.Or(err, failed)
		}
		return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == name })
	}
	if has(a, fromB) && has(b, fromA) {
		return nil
	}
	return cmp.Or(err, errors.New("it reports success without doing so"))
}

// probeLinks links the output's files into a scratch directory. It takes the lock if that is free, because another append could remove them
// meanwhile. That shows no lack of permission, so the trial ends then.
func probeLinks(path, scratch string) error {
	previous, err := vfs.OpenDir(path)
	if err != nil {
		return err
	}
	defer previous.Close()
	previous.TryLock() //nolint:errcheck // see above
	if err := linkDirectory(path, scratch, linkSample{}); err != nil {
		if moved, err := hasMoved(previous, path); moved || err != nil {
			return err
		}
		return fault.Permanentf("this user can't keep the files that are there, because they can't be linked: %w", err)
	}
	return nil
}

var errFaster = errors.New("another process has published it")

// swap exchanges the output with the existing directory.
func (o *dirOutput) swap(parts, quarantine []plan.Part) error {
	previous, ready, err := o.acquire()
	if err != nil {
		return err
	}
	defer previous.Close()
	m, err := readManifest(previous.StablePath())
	if err != nil || o.isIn(m) {
		return cmp.Or(err, errFaster)
	}
	if err := o.fill(ready, previous, m, parts, quarantine); err != nil {
		if moved, err := hasMoved(previous, o.path); moved || err != nil { // it is being emptied
			return cmp.Or(err, errLocked)
		}
		return err
	}
	if err := localfs.CopyPermissions(o.path, ready); err != nil {
		return err
	}
	if err := o.fence(previous, ready); err != nil {
		return err
	}
	if err := failpoint.Check(failpoint.OutputLinked); err != nil {
		return err
	}
	if o.loc.Mode == plan.Replace {
		if err := vfs.Rename(ready, o.path, vfs.Exchange); err != nil {
			return err
		}
		return o.keepForeignFiles(ready)
	}
	next, _, err := lockDir(ready) // or another append could swap it out before the late files below are merged
	if err != nil {
		return err
	}
	defer next.Close()
	if err := vfs.Rename(ready, o.path, vfs.Exchange); err != nil {
		return err
	}
	return o.keepLateFiles(ready, true)
}

// checkSwappable returns an error if the output directory was replaced since the job began, or has gained a file that is not part
// of an output. If it has a position or names of runs, it also needs locks, or a race could bring back earlier ones.
func (o *dirOutput) checkSwappable(previous vfs.File, needsLocks bool) error {
	if _, err := previous.TryLock(); needsLocks && tempdir.IsLockless(err) {
		return fault.Permanentf("this file system has no locks, which an output with consumed files or names of runs needs: choose another output: %w", err)
	}
	if err := checkPrevious(o.path, o.loc); err != nil || o.loc.Mode == plan.Append {
		return err
	}
	was, err := vfs.ReadRegular(filepath.Join(o.staging.dir, previousName), maxIdentity)
	if err != nil {
		return err
	}
	is, err := identity(o.path)
	if err == nil && is != string(was) {
		err = manifest.Changed(o.path, o.loc.Mode)
	}
	return err
}

// extend links the files of the directory old into the new one, except those that the commit removes. It returns the
// job's files that the commit adds, and the number of the first.
func (o *dirOutput) extend(
	ctx context.Context, old vfs.File, ready string, commit *Commit, files []ListedFile,
) (added []ListedFile, first int, _ error) {
	// The output may have changed since the job began.
	if err := ledger.CheckCompatible(commit.present, o.path, o.loc, sizesIn(o.path)); err != nil {
		return nil, 0, err
	}
	if err := linkAll(old.StablePath(), ready, nil); err != nil {
		return nil, 0, err
	}
	linked, err := dirmerge.TakeSnapshot(ready)
	if err == nil {
		err = linked.Write(o.staging.snapshotPath(linkedName, ready))
	}
	if err != nil {
		return nil, 0, err
	}
	added, removed, err := commit.Choose(ctx, files, linked.Files(), sizesIn(ready))
	if err == nil && len(removed) > 0 { // after the snapshot, or the merge would take the removed parts for late files
		err = o.remove(removed, ready, linked)
	}
	return added, linked.NextPart(), err
}

// linkSample has the permissions of the files that a trial has linked. One file stands for all with the same ones.
type linkSample map[permissions]bool

type permissions struct{ user, group, mode uint32 }

// add reports whether a file is the first with its permissions.
func (s linkSample) add(e fs.DirEntry) bool {
	info, err := e.Info()
	if err != nil {
		return true // its link meets the same problem
	}
	var p permissions
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		p = permissions{stat.Uid, stat.Gid, uint32(info.Mode())}
	}
	first := !s[p]
	s[p] = true
	return first
}

// linkDirectory is linkAll for a directory that a job could replace with a symbolic link to a path outside its sandbox.
func linkDirectory(from, to string, trial linkSample) error {
	dir, err := vfs.OpenDir(from)
	if err != nil {
		return err
	}
	defer dir.Close()
	err = linkAll(dir.StablePath(), to, trial)
	if link, ok := errors.AsType[*os.LinkError](err); ok {
		link.Old = strings.Replace(link.Old, dir.StablePath()+"/", from+"/", 1) // not the /proc path
	}
	return err
}

// linkAll links the files below one directory into an empty one. Unless trial is nil, it links only a sample, and syncs
// nothing.
func linkAll(from, to string, trial linkSample) error {
	entries, err := vfs.ReadDir(from)
	if err != nil {
		return err
	}
	for _, e := range entries {
		source, target := filepath.Join(from, e.Name()), filepath.Join(to, e.Name())
		var err error
		if e.IsDir() {
			err = linkSubdirectory(source, target, trial)
		} else if trial == nil || trial.add(e) {
			err = vfs.Link(source, target)
		}
		if localfs.IsMissing(err) { // another program has deleted it, unless it is the new directory that is gone
			_, err = vfs.Lstat(to)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func linkSubdirectory(from, to string, trial linkSample) error {
	if err := vfs.Mkdir(to, 0o777); err != nil {
		return err
	}
	if err := localfs.CopyPermissions(from, to); err != nil {
		return err
	}
	if err := linkDirectory(from, to, trial); err != nil || trial != nil {
		return err
	}
	return durable.SyncDirToDrive(to)
}
