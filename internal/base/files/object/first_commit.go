package object

import (
	"context"
	"encoding/json"
	"errors"

	"fletch/internal/base/coord/lease"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// The first manifest of an output is written on the condition that there is none. No other process can make that write fail, except by
// writing a manifest itself. So the reservation decides between the commit and an abort: a publisher copies the manifest into it, on the
// condition that it is not marked as aborted. From then on, a process that aborts the job finishes the commit instead.
//
// A publisher that fails withdraws its decision, unless another process relies on it by then: a second publisher, or one that has marked the
// reservation. The decision of a dead process is withdrawn too, because its user may already have found that the output is not there.
// If the write may still land, the publisher withdraws the decision only when it aborts. Its parts then stay, as do
// those of a dead process: see late_manifest.go.

// decision is the first manifest of an output, from just before it is written.
type decision struct {
	Manifest  manifest.Manifest `json:"manifest"`
	Publisher string            `json:"publisher,omitempty"` // the token of the only one that may write it; empty if there are several
}

// decide records the first manifest in the reservation. It returns the manifest that counts, which may be that of another publisher.
//
// holder and version were read before the parts were completed. Without a decision in it, the conditional write proves that it is still current.
func (o *output) decide(ctx context.Context, m manifest.Manifest, holder reserved, version string) (_ manifest.Manifest, err error) {
	if holder.Decided != nil {
		holder, version, err = o.held(ctx)
	}
	switch d := holder.Decided; {
	case err != nil:
		return m, err
	case d == nil:
		holder.Decided = &decision{Manifest: m, Publisher: o.token}
	case d.Publisher == o.token || d.Publisher == "":
		return d.Manifest, nil
	default:
		d.Publisher = ""
	}
	text, err := json.Marshal(holder)
	if err != nil {
		return m, err
	}
	o.unpublished.Store(false)
	return holder.Decided.Manifest, o.writeSettled(ctx, o.key(reservedName), text, Condition{Version: version})
}

// finish writes a decided manifest. A new output gets its quarantine before.
func (o *output) finish(ctx context.Context, m manifest.Manifest, mode plan.Mode) error {
	if mode == plan.Create {
		if err := o.publishQuarantine(ctx, m); err != nil {
			return err
		}
	}
	return o.writeManifest(ctx, m, "")
}

// finishDecided finishes a decided commit for a clean-up. It succeeds if another manifest has appeared, or if the parts are gone.
func (o *output) finishDecided(ctx context.Context, holder reserved) error {
	err := o.finish(ctx, holder.Decided.Manifest, holder.Mode)
	if err == nil {
		if holder, _, err = o.holder(ctx); err == nil {
			err = o.confirm(ctx, holder)
		}
	}
	if errors.Is(err, errLate) || errors.Is(err, errEnded) {
		return nil
	}
	return err
}

// giveUp ends a commit that has failed, after the manifest was read again. It reports whether the job is certainly not published or decided. A job
// that has ended may have published the output, and another one may have replaced it since.
func (o *output) giveUp(ctx context.Context, first bool) bool {
	holder, version, err := o.held(ctx)
	if err != nil || holder.Decided == nil {
		return err == nil
	}
	withdrawn := o.withdraw(&holder) && o.rewrite(ctx, holder, version) == nil
	return withdrawn || !first // another manifest is in the way of the decided one
}

// withdraw removes the decision from a reservation, if no other process may write its manifest.
func (o *output) withdraw(r *reserved) bool {
	if r.Decided == nil || r.Decided.Publisher != o.token && !lease.Ended(r.Process) {
		return false
	}
	r.Decided = nil
	return true
}
