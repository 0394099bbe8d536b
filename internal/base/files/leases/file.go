package leases

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"fletch/internal/base/coord/lease"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/sys/durable"
	"fletch/internal/base/sys/vfs"
)

// A lease on a disk is a file in the staging directory. Pinning and a takeover both begin by renaming it, so only one
// of them succeeds.
const (
	LeaseName   = "lease"
	KeptName    = "kept"
	ExpiredName = "expired"

	maxLeaseBytes = 4 << 10
)

// Write puts a lease into a new staging directory. That of a cluster is synced, because no lock tells of its end after
// a crash.
func Write(dir string, l lease.Lease) error {
	if l.Term <= 0 {
		return nil
	}
	f, err := localfs.Create(filepath.Join(dir, LeaseName))
	if err != nil {
		return err
	}
	if err = json.NewEncoder(f).Encode(l); err == nil && l.Process == "" {
		err = errors.Join(f.Sync(), durable.SyncDir(dir))
	}
	return errors.Join(err, f.Close())
}

// Read returns the lease in a staging directory, or zero if this process can't read one. A takeover that has not
// finished leaves a lease that nobody renews.
func Read(dir string) lease.Lease {
	if l := readFile(filepath.Join(dir, LeaseName)); l.Term != 0 {
		return l
	}
	return readFile(filepath.Join(dir, ExpiredName))
}

func readFile(path string) (l lease.Lease) {
	if text, err := vfs.ReadRegular(path, maxLeaseBytes); err != nil || json.Unmarshal(text, &l) != nil {
		return lease.Lease{}
	}
	return l
}

// CanExpire reports whether a staging directory has a lease, so that another job can take it over.
func CanExpire(dir string) bool {
	for _, name := range []string{LeaseName, ExpiredName} {
		if _, err := vfs.Lstat(filepath.Join(dir, name)); !localfs.IsUnseen(err) {
			return true
		}
	}
	return false
}

// Renew overwrites the lease in a staging directory with one of the same length. It makes no file, which could get in
// the way of the directory's removal.
func Renew(dir string) error {
	f, err := vfs.OpenFile(filepath.Join(dir, LeaseName), os.O_RDWR|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if localfs.IsMissing(err) {
		return nil
	} else if err != nil {
		return err
	}
	if was := readFile(f.Name()); was.Term > 0 {
		err = json.NewEncoder(f).Encode(lease.New(was.Term, was.Process))
	}
	return errors.Join(err, f.Close())
}

// Keep marks a staging directory as kept. With pin, it also ends the lease. It returns ErrExpired if Expire was faster,
// and fs.ErrNotExist if the directory is gone.
func Keep(dir string, pin bool) error {
	kept := filepath.Join(dir, KeptName)
	if pin {
		if err := vfs.Rename(filepath.Join(dir, LeaseName), kept, vfs.Replace); !localfs.IsMissing(err) {
			return err
		}
	}
	expired, err := localfs.IsTaken(filepath.Join(dir, ExpiredName))
	if err != nil {
		return err
	} else if expired {
		return ErrExpired
	}
	f, err := localfs.Create(kept)
	if errors.Is(err, os.ErrExist) {
		return nil
	} else if err != nil {
		return err
	}
	return f.Close()
}

// ErrExpired means that another job has begun to take a staging directory over.
var ErrExpired = errors.New("the lease has expired")

// Expire begins the takeover of a staging directory. It returns false if that is pinned, or has no lease.
func Expire(dir string) (expired bool, _ error) {
	renameErr := vfs.Rename(filepath.Join(dir, LeaseName), filepath.Join(dir, ExpiredName), vfs.Replace)
	expired, err := localfs.IsTaken(filepath.Join(dir, ExpiredName))
	if expired || err != nil || localfs.IsMissing(renameErr) {
		return expired, err
	}
	return false, renameErr
}
