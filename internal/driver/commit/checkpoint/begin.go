package checkpoint

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// Begin makes the directory and writes the job's record. Then it removes what no later run could use. In this order, a crash leaves only files
// that the record does not name, which a later run removes.
//
// A worker that was cut off may call it at any later time, or stall in it. So the write is conditional, and spares the record of a later
// run.
func Begin(ctx context.Context, g *plan.Graph) error {
	err := begin(ctx, g)
	// A job that has the directory only for its loops goes on, as it would if the other run had begun just after it.
	if errors.Is(err, errOtherRun) && !g.Resumable() {
		return nil
	}
	return err
}

func begin(ctx context.Context, g *plan.Graph) error {
	r, err := recordOf(g)
	if err != nil {
		return err
	}
	folder, err := provider.OpenFolder(ctx, g.Checkpoints.Dir, "")
	d := dirOf(folder, g)
	var refused error
	if err == nil {
		err = putIf(ctx, d, recordName, &r, func() error {
			refused = d.checkAsListed(ctx, &r)
			return refused
		})
	}
	if refused != nil {
		return refused
	} else if err != nil {
		return fmt.Errorf("%w (--checkpoints names the directory for checkpoints)", err)
	}
	return d.remove(ctx, prefix, func(name string) bool {
		for _, e := range r.Checkpoints {
			if name == sealPrefix+e.ID || strings.HasPrefix(name, piecePrefix+e.ID+".") {
				return false
			}
		}
		return name != recordName && (!g.Checkpoints.Resume || hasPrefix(name, sealPrefix, piecePrefix, loopPrefix))
	})
}

func hasPrefix(name string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) })
}

// checkAsListed returns an error if another run has begun or succeeded since the last one in r was listed.
func (d Dir) checkAsListed(ctx context.Context, r *record) error {
	if len(r.Runs) < 2 {
		return d.checkFirstRun(ctx, r)
	}
	previous, own := r.Runs[len(r.Runs)-2].ID, r.Runs[len(r.Runs)-1].ID
	latest, _, err := d.latestRun(ctx)
	if err != nil {
		return err
	}
	if latest != previous && latest != own {
		return fault.Permanentf("job %s or another run is still using %s: wait for its end, and resume the job only if it has failed", previous, d.folder)
	}
	return nil
}

var errOtherRun = errors.New("only one job at a time may use it")

// checkFirstRun is checkAsListed for a run that resumes none, so only a new owner matters.
func (d Dir) checkFirstRun(ctx context.Context, r *record) error {
	var found record
	switch err := d.readRecord(ctx, &found); {
	case errors.Is(err, plan.ErrDamaged): // or missing
		return nil
	case err != nil:
		return err
	case found.owner() == r.Replaces || found.owner() == r.owner() && found.Succeeded == "":
		return nil
	}
	return fault.Permanentf("another run has used %s since this job was submitted: %w", d.folder, errOtherRun)
}
