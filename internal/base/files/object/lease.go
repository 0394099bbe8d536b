package object

import (
	"context"
	"errors"
	"fmt"
	"time"

	"fletch/internal/base/coord/lease"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/object/retry"
	"fletch/internal/base/files/publish"
)

// The term of a lease is in the reservation. Its beat is the version of another object, because a reservation that changes all the time
// would fail the conditional writes of a commit. A job that ends before its first renewal never writes that object.
const beatName = "lease"

// Renew implements leases.Leased.
//
// Only the first renewal can leave something behind. It settles that with the clean-up as a part does: see file.Sync.
func (o *output) Renew(ctx context.Context) error {
	if o.loc.Lease <= 0 || o.surveyed.Load() {
		return nil
	}
	ctx, key := retry.Reached(ctx), o.staged(beatName)
	was, err := o.client.Stat(ctx, key)
	first := errors.Is(err, ErrNotFound)
	if first {
		_, _, err = o.held(ctx)
	}
	if err != nil {
		return o.wrap(Ignore(err, errEnded))
	}
	// A version may be a hash of the content, so each content is new.
	_, err = o.client.Put(ctx, key, []byte("after "+was.Version), Condition{Absent: first, Version: was.Version})
	err = Ignore(Ignore(err, ErrChanged), ErrNotFound) // another process has renewed or removed it
	if first {
		ctx, cancel := context.WithTimeout(afterReserve(), max(o.loc.Lease/4, time.Second)) // the job's end may have cancelled the renewal
		defer cancel()
		if _, _, held := o.held(ctx); errors.Is(held, errEnded) || o.surveyed.Load() {
			return o.wrap(o.client.Delete(ctx, key))
		} else if err == nil {
			err = held
		}
	}
	return o.wrap(err)
}

// Keep implements leases.Leased. The reservation no longer names a process, so that no other job takes it over when that has ended.
func (o *output) Keep(pin bool) error {
	o.sole.Store(false)
	o.unpublished.Store(false)
	ctx := afterReserve()
	for tries := 0; ; tries++ {
		holder, version, err := o.held(ctx)
		if errors.Is(err, errEnded) {
			return o.wrap(fmt.Errorf("%w: %w", publish.ErrNotStaged, err))
		}
		if err != nil || holder.Process == "" && (holder.Pinned || !pin) {
			return o.wrap(err)
		}
		holder.Pinned, holder.Process = pin, ""
		if err := o.rewrite(ctx, holder, version); !errors.Is(err, ErrChanged) || tries == maxReads {
			return o.wrap(err)
		}
	}
}

// Holder returns the job that has reserved the output, and its lease if that can expire.
func (o *output) Holder(ctx context.Context) (string, lease.Lease, error) {
	holder, _, err := o.holder(ctx)
	if err != nil || !holder.expires() {
		return holder.Job, lease.Lease{}, o.wrap(err)
	}
	beat, err := o.client.Stat(ctx, o.of(holder).staged(beatName))
	return holder.Job, lease.Lease{Term: holder.Term, Beat: beat.Version, Process: holder.Process}, o.wrap(Ignore(err, ErrNotFound))
}

// unknownJob stands for the holder of a damaged reservation.
const unknownJob = "unknown"

// Reservations is publish.Reservations.
func (o *output) Reservations(ctx context.Context) ([]string, error) {
	holder, _, err := o.holder(ctx)
	if errors.Is(err, manifest.ErrDamagedReservation) {
		return []string{unknownJob}, nil
	}
	if err != nil || holder.Job == "" || holder.expires() {
		return nil, o.wrap(err)
	}
	return []string{holder.Job}, nil
}

// Evict aborts another job, unless its reservation is pinned.
func (o *output) Evict(job string) error {
	holder, _, err := o.holder(context.Background())
	if err != nil || holder.Job != job {
		return o.wrap(err)
	}
	return o.of(holder).Abort()
}
