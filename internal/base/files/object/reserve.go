package object

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"fletch/fault"
	"fletch/internal/base/coord/lease"
	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// reserved is the content of reservedName, with what only the job itself needs.
type reserved struct {
	manifest.Reservation
	Previous string        `json:"previous,omitempty"` // the version of the manifest when the job began
	Aborted  bool          `json:"aborted,omitempty"`  // a process removes what the job has written
	Decided  *decision     `json:"decided,omitempty"`  // nil unless the job is about to write the first manifest, or has done so
	Term     time.Duration `json:"term,omitempty"`     // of its lease; zero if it has none
	Pinned   bool          `json:"pinned,omitempty"`   // only the job's own commit or abort ends it
	Empty    bool          `json:"empty,omitempty"`    // the job is about to write a manifest, although no file of it has appeared
}

// expires reports whether another job can take the reservation over.
func (r reserved) expires() bool { return r.Term > 0 && !r.Pinned }

// Reserve implements publish.StoreOutput.
//
// At most one job has the reservation, because it is created only if there is none, and changed or removed only in a version that was
// read. A job writes nothing before it, so a crash leaves either nothing or a reservation that says whose objects to remove.
// Previous is read before the write. If another job publishes in between, a job that replaces fails at its commit, and removes nothing of it.
func (o *output) Reserve(shared bool) error {
	ctx := context.Background()
	mine := reserved{Job: o.jobID, Mode: o.loc.Mode, Term: o.loc.Lease}
	if !shared {
		mine.Process = lease.ThisProcess()
		o.sole.Store(true)
		o.unpublished.Store(true)
	}
	// The order of these reads does not matter. Another job may begin or end between any of them and the write below, which alone decides
	// who has the output. The commit checks the contents again.
	var holder reserved
	var unfit error // counts only if no job has the output
	err := o.together(
		func() (err error) { holder, _, err = o.holder(ctx); return err },
		func() error {
			unfit = o.together(
				func() error {
					m, version, err := o.vacant(ctx)
					mine.Previous = version
					return cmp.Or(err, ledger.CheckCompatible(m, o.name.String(), o.loc, func(name string) (int64, bool, error) {
						is, err := o.client.Stat(ctx, o.key(name))
						return is.Size, err == nil, Ignore(err, ErrNotFound)
					}))
				},
				func() error { return o.wrap(o.checkPermissions(ctx)) })
			return nil
		})
	switch {
	case err != nil:
		return o.wrap(err)
	case lease.Ended(holder.Process): // only its reservation says what it has begun, so that is finished first
		return o.takeOver(ctx, holder, shared)
	case holder.Reservation == mine.Reservation:
		return nil
	case holder.Job != "":
		return o.reservedError(holder)
	case unfit != nil:
		return unfit
	}
	text, err := json.Marshal(mine)
	if err == nil {
		err = o.write(ctx, o.key(reservedName), text, Condition{Absent: true})
	}
	if errors.Is(err, ErrChanged) { // by another job, by another process, or by an earlier try whose answer was lost
		return o.Reserve(shared)
	}
	if err == nil && !fs.ValidPath(o.name.key) {
		err = o.checkKeyPreserved(ctx)
	}
	return o.wrap(err)
}

// takeOver ends the job of a dead process, and then reserves the output.
func (o *output) takeOver(ctx context.Context, dead reserved, shared bool) error {
	if err := o.of(dead).Abort(); err != nil {
		return o.wrap(err)
	}
	holder, _, err := o.holder(ctx)
	if err != nil {
		return o.wrap(err)
	}
	if holder.Reservation == dead.Reservation { // the store has not removed it, so another try would find it again
		return o.reservedError(holder)
	}
	return o.Reserve(shared)
}

// checkKeyPreserved gives up the reservation if the store has put it under another name. Stores that keep objects as files turn a//b into a/b, so
// the process would not find the parts.
func (o *output) checkKeyPreserved(ctx context.Context) error {
	page, err := o.client.List(ctx, o.key(reservedName), Cursor{})
	if err == nil && has(page.Objects, o.key(reservedName)) {
		return nil
	}
	if err == nil {
		err = fault.Permanentf("this store changes names that have //, /./ or /../ in them: write the name without")
	}
	return errors.Join(err, o.client.Delete(ctx, o.key(reservedName)))
}

// checkPermissions returns an error if the credentials lack a permission that only the end of the job needs. Otherwise all its work would be
// lost.
func (o *output) checkPermissions(ctx context.Context) error {
	nothing := o.staged("nothing")
	return o.together(
		func() error { _, err := o.client.Unfinished(ctx, nothing); return err },
		func() error { return o.client.DeleteVersion(ctx, nothing, "1") })
}

// of returns the same output for a job that is taken over, to finish what it has begun.
func (o *output) of(dead reserved) *output {
	loc := plan.Location{Path: o.loc.Path, Mode: dead.Mode}
	return &output{client: o.client, name: o.name, jobID: dead.Job, loc: loc, token: o.token, inline: o.inline, together: o.together, evicts: true}
}

// Sweep implements publish.StoreOutput.
func (o *output) Sweep() error {
	holder, _, err := o.holder(context.Background())
	if err != nil || !lease.Ended(holder.Process) {
		return o.wrap(err)
	}
	return o.of(holder).Abort()
}

// holder returns the reservation and its version. Both are empty if there is none.
func (o *output) holder(ctx context.Context) (r reserved, version string, err error) {
	text, version, err := o.read(ctx, o.key(reservedName))
	if errors.Is(err, ErrNotFound) {
		return r, "", nil
	}
	if err == nil && (json.Unmarshal(text, &r) != nil || r.Job == "") {
		err = fault.Permanentf("the reservation %s %w", o.name.with(o.key(reservedName)), manifest.ErrDamagedReservation)
	}
	return r, version, err
}

// rewrite changes the reservation. The error is ErrChanged if it no longer has the version.
func (o *output) rewrite(ctx context.Context, r reserved, version string) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return o.write(ctx, o.key(reservedName), text, Condition{Version: version})
}

func (o *output) reservedError(holder reserved) error {
	err := &leases.ReservedError{Holder: holder.Job, Output: o.name.String(), Owner: lease.Describe(holder.Process), Pinned: holder.Pinned}
	if !holder.expires() {
		err.Remove = o.name.with(o.key(reservedName)).String()
	}
	return fault.WithClass(fault.Permanent, err)
}

func (o *output) wrap(err error) error {
	if err != nil {
		return fmt.Errorf("output %s: %w", o.name, err)
	}
	return nil
}
