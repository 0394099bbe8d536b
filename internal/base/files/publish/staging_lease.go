package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"fletch/fault"
	"fletch/internal/base/coord/lease"
	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/tempdir"
	"fletch/internal/base/sys/vfs"
)

// find returns nil if the staging directory has a name. An error proves nothing unless localfs.IsUnseen accepts it.
func (s *staging) find(name string) error {
	_, err := vfs.Lstat(filepath.Join(s.dir, name))
	return err
}

var errTakenOver = fault.Permanentf("%w: another job has taken over", ErrNotStaged)

// keep marks the directory as kept. With pin, it also ends the lease and removes the lock, so that no sweep takes it.
func (s *staging) keep(pin bool) error {
	err := leases.Keep(s.dir, pin)
	if errors.Is(err, leases.ErrExpired) {
		return errTakenOver
	}
	if localfs.IsMissing(err) {
		if s.outer != "" { // this machine may lack the file system
			return fmt.Errorf("%w: %w", ErrNotStaged, cmp.Or(s.check(), err))
		}
		return errTakenOver
	} else if err != nil || !pin {
		return err
	}
	return vfs.RemoveAll(filepath.Join(s.dir, tempdir.LockName))
}

// Holder implements leases.Place.
func (s *staging) Holder(context.Context) (job string, l lease.Lease, _ error) {
	l = leases.Read(s.dir)
	if _, err := vfs.Lstat(s.dir); localfs.IsMissing(err) {
		return "", lease.Lease{}, nil
	}
	return s.job, l, nil
}

// Evict implements leases.Place.
func (s *staging) Evict(string) error {
	if expired, err := leases.Expire(s.dir); !expired {
		return err
	}
	return s.remove()
}

// Renew implements Leased.
func (o *dirOutput) Renew(context.Context) error {
	if err := leases.Renew(o.staging.dir); err != nil {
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
		err = localfs.SyncUp(o.staging.dir, o.synced)
	}
	if err != nil {
		return fmt.Errorf("output %s: keep what is staged: %w", o.path, err)
	}
	return nil
}

// Close releases the lock of an output that is kept for a later try, and so is neither published nor aborted.
func (o *dirOutput) Close() error { return o.staging.unlock() }
