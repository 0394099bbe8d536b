package checkpoint

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/plan"
)

// Begin makes the directory and writes the job's record. Then it removes what no later run could use. In this order, a crash leaves only files
// that the record does not name, which a later run removes.
//
// A worker that was cut off may call it at any later time, or stall in it. So the write is conditional, and spares the record of a later
// run.
func Begin(ctx context.Context, g *plan.Graph) error {
	r, err := recordOf(g)
	if err != nil {
		return err
	}
	d, err := Open(ctx, g)
	var refused error
	if err == nil {
		err = d.swapRecord(ctx, appendValue(nil, format, &r), func(found *record) error {
			refused = d.checkAsListed(&r, found)
			return refused
		})
	}
	switch {
	case errors.Is(refused, errOtherRun) && !g.Resumable():
		// A job that has the directory only for its loops goes on, as it would if the other run had begun just after it.
		return nil
	case refused != nil:
		return refused
	case err != nil:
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

var errOtherRun = errors.New("only one job at a time may use it")

// checkAsListed returns an error if another run has begun or succeeded since the last one in r was listed.
func (d Dir) checkAsListed(r, found *record) error {
	if len(r.Runs) > 1 {
		previous := r.Runs[len(r.Runs)-2].ID
		if found.latest() == previous || found.latest() == r.latest() {
			return nil
		}
		return fault.Permanentf("job %s or another run is still using %s: "+
			"wait for its end, and resume the job only if it has failed", previous, d.folder)
	}
	// The run resumes none, so only a new owner matters.
	isOwn := found.owner() == r.owner() && found.Succeeded == ""
	if found.owner() == r.Replaces || found.owner() == (owner{}) || isOwn {
		return nil
	}
	return fault.Permanentf("another run has used %s since this job was submitted: %w", d.folder, errOtherRun)
}
