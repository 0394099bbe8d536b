package tempdir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"fletch/internal/base/coord/lease"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/sys/vfs"
)

// A directory that must not outlive its process contains a file that the process keeps locked (flock). The kernel
// releases the lock when the process ends, however that happens. So if another process can take the lock, the owner is
// dead.
//
//   - claim: make a directory with a unique name, make the lock file, lock it, and check that it is still at its path.
//     If a sweep interferes, one of these operations fails, and the claim starts again.
//   - sweep: lock a directory's file, check that it is still at its path, rename the directory to <name>.dead, and
//     remove it. The rename frees the name at once, so that no new owner can get a directory that is being emptied.
//
// A directory without a lock file is removed only if it is empty or its name already ends in .dead. If the file system
// has no locks, another file in the directory prevents a sweep. That file remains after the owner's death.
//
// Some mounts grant a lock that another machine holds, as NFS does with nolock. There, the owner names its process in
// the lock file, and only a sweep that can see the end of that process removes the directory.
const (
	LockName     = "lock"
	unlockedName = "unlocked"
	DeadSuffix   = ".dead"
	maxOwner     = 1 << 10 // bytes
)

// LockedDir is a directory that exists as long as its lock is held.
type LockedDir struct {
	Dir  string
	Lock vfs.File
}

// locks holds the lock files of this process. Without it, the garbage collector would close the file of an owner that
// nothing refers to any more, and so release the lock.
var locks sync.Map // the keys are vfs.File

// MaxClaims is how often claim tries. Even among eight processes that only claim and sweep, just one try in a few
// fails.
const MaxClaims = 100

// Claim makes and locks a directory. mkdir must make a new one at each call.
func Claim(mkdir func() (dir string, err error)) (*LockedDir, error) {
	var err error
	for range MaxClaims {
		var dir string
		if dir, err = mkdir(); err != nil {
			return nil, err
		}
		var o *LockedDir
		if o, err = lockNewDir(dir); err == nil {
			return o, nil
		}
		if !errors.Is(err, errSwept) {
			break
		}
	}
	return nil, err
}

// MkdirRandom makes a directory named prefix followed by random digits.
func MkdirRandom(prefix string) (string, error) {
	dir := prefix + localfs.RandomHex()
	return dir, vfs.Mkdir(dir, 0o700)
}

var errSwept = errors.New("removed by another process while it was being made")

// lockNewDir locks a directory that was just made.
func lockNewDir(dir string) (*LockedDir, error) {
	lock, err := vfs.OpenFile(filepath.Join(dir, LockName), os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600)
	if localfs.IsMissing(err) {
		return nil, fmt.Errorf("directory %s: %w", dir, errSwept)
	}
	if err != nil {
		return nil, errors.Join(err, vfs.Remove(dir))
	}
	taken, err := takeLock(lock)
	if IsLockless(err) {
		lock, err = unlocked(lock)
		taken = true
	} else if taken && vfs.MountOf(dir).MayLockLocally() {
		if _, err = io.WriteString(lock, lease.ThisProcess()); err == nil {
			err = lock.Sync() // so that other machines see it
		}
	}
	if err != nil {
		return nil, errors.Join(err, lock.Close(), vfs.RemoveAll(dir))
	}
	if !taken {
		return nil, errors.Join(fmt.Errorf("directory %s: %w", dir, errSwept), lock.Close())
	}
	locks.Store(lock, nil)
	return &LockedDir{Dir: dir, Lock: lock}, nil
}

// IsLockless reports whether err says that the file system has no locks, like some network and FUSE file systems.
func IsLockless(err error) bool {
	return errors.Is(err, unix.ENOLCK) || errors.Is(err, errors.ErrUnsupported)
}

// unlocked replaces a lock file that can't be locked with another file.
func unlocked(lock vfs.File) (vfs.File, error) {
	mark, err := vfs.OpenFile(filepath.Join(filepath.Dir(lock.Name()), unlockedName), os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600)
	if err != nil {
		return lock, err
	}
	return mark, errors.Join(lock.Close(), vfs.Remove(lock.Name()))
}

// takeLock locks an open lock file. It returns false if the file is already locked or is no longer at its path.
func takeLock(lock vfs.File) (bool, error) {
	if locked, err := lock.TryLock(); !locked {
		return false, err
	}
	held, err := lock.Stat()
	if err != nil {
		return false, err
	}
	found, err := vfs.Lstat(lock.Name())
	if localfs.IsMissing(err) {
		return false, nil
	}
	return err == nil && vfs.SameFile(held, found), err
}

// Remove releases the lock and removes the directory. A second call does nothing. The lock file must be closed first,
// because NFS keeps an open file under another name, so that the directory would not be empty. The directory is renamed
// to <name>.dead first. So if the process dies before the last file is removed, the next sweep removes the rest.
func (o *LockedDir) Remove() error {
	if o.Lock == nil {
		return nil
	}
	err := o.Unlock()
	dead := o.Dir + DeadSuffix
	if vfs.Rename(o.Dir, dead, vfs.Replace) != nil {
		dead = o.Dir
	}
	return errors.Join(err, vfs.RemoveAll(dead))
}

// Unlock releases the lock. Unless its file was removed before, the next sweep removes the directory.
func (o *LockedDir) Unlock() error {
	if o.Lock == nil {
		return nil
	}
	locks.Delete(o.Lock)
	err := o.Lock.Close()
	o.Lock = nil
	return err
}

// Sweep removes the directories in parent whose names isOurs accepts and whose owners are dead. It skips those that it
// can't remove, or for which rescue fails. That saves what must outlive a directory.
func Sweep(parent string, rescue func(name string) error, isOurs func(name string) bool) {
	dir, err := vfs.Open(parent)
	if err != nil {
		return
	}
	defer dir.Close()
	for {
		names, err := dir.Readdirnames(1024)
		for _, name := range names {
			if isOurs(name) {
				sweepDir(filepath.Join(parent, name), rescue) //nolint:errcheck // leftovers must not fail the caller
			}
		}
		if err != nil {
			return
		}
	}
}

func sweepDir(path string, rescue func(name string) error) error {
	if info, err := vfs.Lstat(path); err != nil || !info.IsDir() {
		return err
	}
	if strings.HasSuffix(path, DeadSuffix) {
		return vfs.RemoveAll(path)
	}
	lock, err := vfs.OpenFile(filepath.Join(path, LockName), os.O_RDWR|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return vfs.Remove(path) // fails unless it is empty
	}
	if err != nil {
		return err
	}
	if taken, err := takeLock(lock); err != nil || !taken {
		return errors.Join(err, lock.Close())
	}
	if ended, err := ownerEnded(lock); !ended {
		return errors.Join(err, lock.Close())
	}
	if err := rescue(filepath.Base(path)); err != nil {
		return errors.Join(err, lock.Close())
	}
	dead := path + DeadSuffix
	if vfs.Rename(path, dead, vfs.Replace) != nil {
		// Some file systems can't rename a directory that contains an open file. Once the lock file is removed, no
		// process can claim the directory.
		dead = path
		err = vfs.Remove(lock.Name())
	}
	if err = errors.Join(err, lock.Close()); err != nil {
		return err
	}
	if dead == path && vfs.Rename(path, path+DeadSuffix, vfs.Replace) == nil { // another process may be publishing from it
		dead += DeadSuffix
	}
	return vfs.RemoveAll(dead)
}

// ownerEnded reports whether the owner of a lock file has certainly ended, given that this process has got the lock.
func ownerEnded(lock vfs.File) (bool, error) {
	owner, err := io.ReadAll(io.LimitReader(lock, maxOwner))
	if err != nil {
		return false, err
	}
	if len(owner) > 0 {
		return lease.Ended(string(owner)), nil
	}
	return !vfs.MountOf(lock.Name()).MayLockLocally(), nil
}
