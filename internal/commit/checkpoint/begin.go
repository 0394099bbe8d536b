package checkpoint

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/plan"
	"fletch/storage"
)

// Release removes what the previous run of a resumed job has staged and reserved, in case its cluster or its machine is gone. After that, the
// run can't publish any more. It may have published since the list step, so an output that appends is checked again, after the release.
func Release(ctx context.Context, g *plan.Graph) error {
	r, err := recordOf(g)
	if err != nil || len(r.Runs) < 2 {
		return err
	}
	for i := range g.Nodes {
		n := &g.Nodes[i]
		if !n.WritesFiles() || n.WritesStdout() || strings.HasPrefix(n.Sink.Path, "mem:") {
			continue
		}
		for _, o := range r.Runs[len(r.Runs)-2].Outputs {
			if o.Path == hash(n.Sink.Path) {
				err = errors.Join(err, release(ctx, g, n, o.ID))
			}
		}
	}
	return err
}

func release(ctx context.Context, g *plan.Graph, n *plan.Node, id string) error {
	err := storage.ReleaseOutput(id, *n.Sink)
	if err != nil || slices.Contains(g.Earlier.Published, n.ID) || n.Sink.Mode != plan.Append || g.OnlyNew() {
		return err
	}
	published, err := storage.PublishedBy(ctx, n.Sink.Path, id)
	if published {
		return fault.Permanentf("the previous run has just appended to %s: wait for its end, and resume the job only if it has failed", n.Sink.Path)
	}
	return err
}

// Begin makes the directory and writes the job's record. Then it removes what no later run could use. In this order, a crash leaves only files
// that the record does not name, which a later run removes. In the other order, the old record could outlive its marks.
//
// A worker that was cut off may call it at any later time, or stall in it. So the write is conditional, and spares the record of a later
// run. And only marks that the list step has found are removed, because the others may be those of this run or a later one.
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
	folder, err := storage.OpenFolder(ctx, g.Checkpoints.Dir, "")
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
	if err := d.checkAsListed(ctx, &r); err != nil { // again, now that the other run would notice this one
		return err
	}
	return d.remove(ctx, prefix, func(name string) bool {
		for _, e := range r.Checkpoints {
			if name == sealPrefix+e.ID || strings.HasPrefix(name, piecePrefix+e.ID+".") {
				return false
			}
		}
		if r.Replaces != nil && hasPrefix(name, markPrefix) && !slices.Contains(r.Marks, name) {
			return false
		}
		return name != recordName && (!g.Checkpoints.Resume || hasPrefix(name, sealPrefix, piecePrefix, loopPrefix))
	})
}

func hasPrefix(name string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) })
}

// checkAsListed returns an error if another run has begun, committed a connector's sink or succeeded since the last one in r was listed.
func (d Dir) checkAsListed(ctx context.Context, r *record) error {
	if len(r.Runs) < 2 {
		return d.checkFirstRun(ctx, r)
	}
	previous, own := r.Runs[len(r.Runs)-2].ID, r.Runs[len(r.Runs)-1].ID
	marks, unlisted := d.marks(ctx, startedPrefix)
	latest, _, err := d.latestRun(ctx) // second, because a clean-up removes the marks after it
	if err = errors.Join(unlisted, err); err != nil {
		return err
	}
	isNew := func(mark string) bool { return !slices.Contains(r.Marks, mark) && !strings.Contains(mark, "."+own+"-") }
	if latest != previous && latest != own || slices.ContainsFunc(marks, isNew) {
		return fault.Permanentf("job %s or another run is still using %s: wait for its end, and resume the job only if it has failed", previous, d.folder)
	}
	return nil
}

var errOtherRun = errors.New("only one job at a time may use it")

// checkFirstRun is checkAsListed for a run that resumes none, so only a new owner matters.
func (d Dir) checkFirstRun(ctx context.Context, r *record) error {
	var found record
	switch err := d.readRecord(ctx, &found); {
	case r.Replaces == nil || errors.Is(err, plan.ErrDamaged): // or missing
		return nil
	case err != nil:
		return err
	case found.owner() == *r.Replaces || found.owner() == r.owner() && found.Succeeded == "":
		return nil
	}
	return fault.Permanentf("another run has used %s since this job was submitted: %w", d.folder, errOtherRun)
}
