package object

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"fletch/fault"
	"fletch/internal/base/coord/lease"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// A cluster or a resumed run may abort a job while a stale process still publishes it. The manifest decides who was first:
//
//   - The aborting process marks the reservation, before it looks for parts. A process that sees the mark publishes nothing, and removes what it
//     has made appear since. So all other parts are among those that the aborting process sees.
//   - If there are any, the other process may be about to write the manifest. If one is there already, the aborting process changes its version,
//     so that this fails. If that was too late, the output is published, and stays. A publisher without parts marks the reservation instead.
//   - If there was none, the write can't be fenced, and the reservation decides: see first_commit.go.

// Abort implements publish.Output.
func (o *output) Abort() error {
	if o.ended.Load() {
		return nil
	}
	ctx := context.Background()
	err := o.markAborted(ctx)
	if err == nil {
		err = o.clean(ctx)
	}
	if Ignore(err, errPinned) != nil {
		return fmt.Errorf("abort output %s: %w", o.name, err)
	}
	o.ended.Store(true)
	return nil
}

var errPinned = errors.New("the reservation is pinned")

// markAborted marks the reservation. If no other process can publish the job, it only withdraws a decision.
func (o *output) markAborted(ctx context.Context) error {
	for tries := 0; ; tries++ {
		holder, version, err := o.holder(ctx)
		if errors.Is(err, manifest.ErrDamagedReservation) && o.jobID == unknownJob {
			// Its job may be about to commit, even without parts.
			unknown := manifest.Reservation{Job: unknownJob, Mode: plan.Append}
			holder, err = reserved{Reservation: unknown, Empty: true}, nil
		}
		if err != nil || holder.Job != o.jobID || holder.Aborted {
			return err
		}
		if holder.Pinned && o.evicts {
			return errPinned
		}
		if holder.Decided != nil && (o.unsettled.Load() || lease.Ended(holder.Process)) {
			if err := o.expectLateManifest(ctx); err != nil {
				return err
			}
		}
		// The end of a process with a lease proves nothing: it may have kept the reservation since that was read.
		holder.Aborted, holder.Pinned = !o.sole.Load() && (holder.Term > 0 || !lease.Ended(holder.Process)), false
		if !o.withdraw(&holder) && !holder.Aborted {
			return nil
		}
		if err := o.rewrite(ctx, holder, version); !errors.Is(err, ErrChanged) || tries == maxReads {
			return err
		}
	}
}

// fence rewrites the manifest with equivalent content, so that conditional writes against the old version fail. The error is ErrChanged if
// it had another version already.
func (o *output) fence(ctx context.Context, version string) error {
	text, is, err := o.read(ctx, o.key(manifestName))
	if err == nil && is != version {
		return ErrChanged
	}
	if err == nil {
		_, err = o.client.Put(ctx, o.key(manifestName), append(text, '\n'), Condition{Version: version})
	}
	return err
}

// retractManifest removes the job's manifest if the parts or the list of consumed files that it names were removed. Then the error is errEnded.
// That happens if a user removes the output while a process stalls.
func (o *output) retractManifest(ctx context.Context) error {
	m, version, err := o.readManifest(ctx)
	if err != nil || m.Job != o.jobID {
		return err
	}
	var written []string
	if m.Consumed != nil && m.Consumed.Job == o.jobID {
		written = append(written, m.Consumed.Name)
	}
	if i := slices.IndexFunc(m.Parts, func(p manifest.Part) bool { return manifest.Wrote(o.jobID, p.Name) }); i >= 0 {
		written = append(written, m.Parts[i].Name)
	}
	for _, name := range written {
		if _, err := o.client.Stat(ctx, o.key(name)); errors.Is(err, ErrNotFound) {
			return errors.Join(fault.Permanentf("%w: it was aborted", errEnded), o.client.DeleteVersion(ctx, o.key(manifestName), version))
		} else if err != nil {
			return err
		}
	}
	return nil
}
