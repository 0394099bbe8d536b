package storage

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"fletch/fault"
	"fletch/internal/coord/lease"
	"fletch/internal/sys/durable"
	"fletch/internal/sys/vfs"
)

// A lease on a disk is a file in the staging directory. Pinning and a takeover both begin by renaming it, so only one of them succeeds.
const (
	leaseName   = "lease"
	keptName    = "kept"
	expiredName = "expired"
	maxLease    = 4 << 10 // bytes
)

// writeLease puts a lease into a new staging directory. That of a cluster is synced, because no lock tells of its end after a crash.
func writeLease(dir string, l lease.Lease) error {
	if l.Term <= 0 {
		return nil
	}
	f, err := createFile(filepath.Join(dir, leaseName))
	if err != nil {
		return err
	}
	if err = json.NewEncoder(f).Encode(l); err == nil && l.Process == "" {
		err = errors.Join(f.Sync(), durable.SyncDir(dir))
	}
	return errors.Join(err, f.Close())
}

// readLease returns the lease in a file. It is zero if this process can't read one.
func readLease(path string) (l lease.Lease) {
	if text, err := vfs.ReadRegular(path, maxLease); err != nil || json.Unmarshal(text, &l) != nil {
		return lease.Lease{}
	}
	return l
}

// find returns nil if the staging directory has a name. An error proves nothing unless isUnseen accepts it.
func (s *staging) find(name string) error {
	_, err := vfs.Lstat(filepath.Join(s.dir, name))
	return err
}

// expires reports whether the staging directory has a lease, so that another job can take it over.
func (s *staging) expires() bool {
	return !isUnseen(s.find(leaseName)) || !isUnseen(s.find(expiredName))
}

// renew overwrites the lease with one of the same length. It makes no file, which could get in the way of the directory's removal.
func (s *staging) renew() error {
	f, err := vfs.OpenFile(filepath.Join(s.dir, leaseName), os.O_RDWR|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if isMissing(err) {
		return nil
	} else if err != nil {
		return err
	}
	if was := readLease(f.Name()); was.Term > 0 {
		err = json.NewEncoder(f).Encode(lease.New(was.Term, was.Process))
	}
	return errors.Join(err, f.Close())
}

var errTakenOver = fault.Permanentf("%w: another job has taken over", ErrNotStaged)

// keep marks the directory as kept. With pin, it also ends the lease and removes the lock. No release sweeps a directory that has files but no lock.
func (s *staging) keep(pin bool) error {
	kept, err := filepath.Join(s.dir, keptName), os.ErrNotExist
	if pin {
		err = vfs.Rename(filepath.Join(s.dir, leaseName), kept, vfs.Replace)
	}
	if isMissing(err) { // no lease has become the mark
		if expired, err := isTaken(filepath.Join(s.dir, expiredName)); expired || err != nil {
			return cmp.Or(err, errTakenOver)
		}
		var f PartFile
		if f, err = createFile(kept); err == nil {
			err = f.Close()
		} else if errors.Is(err, os.ErrExist) {
			err = nil
		}
	}
	if isMissing(err) {
		if s.outer != "" { // this machine may lack the file system
			return fmt.Errorf("%w: %w", ErrNotStaged, cmp.Or(s.check(), err))
		}
		return errTakenOver
	} else if err != nil || !pin {
		return err
	}
	return vfs.RemoveAll(filepath.Join(s.dir, lockName))
}

// Holder implements leasedPlace. A takeover that has not finished leaves a lease that nobody renews.
func (s *staging) Holder(context.Context) (job string, l lease.Lease, _ error) {
	if l = readLease(filepath.Join(s.dir, leaseName)); l.Term == 0 {
		l = readLease(filepath.Join(s.dir, expiredName))
	}
	if _, err := vfs.Lstat(s.dir); isMissing(err) {
		return "", lease.Lease{}, nil
	}
	return s.job, l, nil
}

// Evict implements leasedPlace.
func (s *staging) Evict(string) error {
	err := vfs.Rename(filepath.Join(s.dir, leaseName), filepath.Join(s.dir, expiredName), vfs.Replace)
	if expired, failed := isTaken(filepath.Join(s.dir, expiredName)); failed != nil {
		return failed
	} else if !expired {
		if isMissing(err) {
			return nil
		}
		return err
	}
	return s.remove()
}

// reservedPath is the leasedPlace of the jobs of clusters that write an output.
type reservedPath string

// staging returns the present reservation. Its job is empty if there is none, and a placeholder if this process can't read it.
func (p reservedPath) staging() *staging {
	job := ""
	if entries, err := vfs.ReadDir(reservationOf(string(p), "").outer); len(entries) > 0 {
		job = entries[0].Name()
	} else if err != nil && !isMissing(err) {
		job = "another user's"
	}
	return reservationOf(string(p), job)
}

func (p reservedPath) Holder(ctx context.Context) (string, lease.Lease, error) {
	return p.staging().Holder(ctx)
}

func (p reservedPath) Evict(job string) error {
	return reservationOf(string(p), job).Evict(job)
}

// Renew implements Leased.
func (o *dirOutput) Renew(context.Context) error {
	if err := o.staging.renew(); err != nil {
		return fmt.Errorf("output %s: renew its lease: %w", o.path, err)
	}
	return nil
}

// Keep implements Leased. The content of the parts was synced when they were committed.
func (o *dirOutput) Keep(pin bool) error {
	err := o.staging.keep(pin)
	if err == nil && pin { // otherwise the lock still protects the commit from sweeps
		err = o.staging.unlock()
	}
	if err == nil {
		err = syncUp(o.staging.dir, o.synced)
	}
	if err != nil {
		return fmt.Errorf("output %s: keep what is staged: %w", o.path, err)
	}
	return nil
}

// Close releases the lock of an output that is kept for a later try, and so is neither published nor aborted.
func (o *dirOutput) Close() error { return o.staging.unlock() }
