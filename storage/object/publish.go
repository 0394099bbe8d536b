package object

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"golang.org/x/sync/errgroup"

	"fletch/engine/plan"
	"fletch/internal/failpoint"
	"fletch/storage"
	"fletch/storage/internal/manifest"
)

// parallel is how many requests a process makes at once while it publishes an output.
const parallel = 32

// Publish implements storage.Output.
func (o *output) Publish(parts []plan.Part, quarantine ...plan.Part) error {
	if len(parts) == 0 && o.loc.Consumes == "" {
		return permanentf("publish output %s: it has no parts: an empty result has one empty part", o.name)
	}
	ctx := context.Background()
	m, found, err := o.commit(ctx, parts, quarantine)
	if err != nil {
		if _, held := o.held(ctx); errors.Is(held, errEnded) { // another process has aborted the job: what has appeared after that must go
			err = errors.Join(err, o.clean(ctx))
		}
		return err
	}
	if found && m.Job == o.jobID && o.loc.Mode != plan.Create {
		// A master of version 1.7 writes the manifest without staging the quarantine. If the attempts' files are gone, it has finished.
		if err = o.assembleQuarantine(ctx, m, quarantine); errors.Is(err, ErrNotFound) {
			err = nil
		}
	}
	if err == nil {
		err = o.publishQuarantine(ctx, m)
	}
	if err != nil {
		return fmt.Errorf("output %s %w, but its %s may lack the job's records: %w", o.name, storage.ErrPublished, manifest.QuarantineName, err)
	}
	if err := o.clean(ctx); err != nil && o.loc.Mode == plan.Replace {
		return fmt.Errorf("output %s %w, but parts that %s no longer names may still be there: %w", o.name, storage.ErrPublished, manifestName, err)
	} else if err != nil {
		return fmt.Errorf("output %s %w: %w", o.name, storage.ErrLeftovers, err)
	}
	o.ended.Store(true)
	return nil
}

// commit returns a manifest that has the job's parts. It writes one, unless it has found one.
func (o *output) commit(ctx context.Context, parts, quarantine []plan.Part) (m manifest.Manifest, found bool, err error) {
	m, version, err := o.readManifest(ctx)
	for tries := 0; err == nil && !o.isPublished(m); tries++ {
		next, failed := o.commitParts(ctx, m, version, parts, quarantine)
		if failed == nil {
			return next, false, nil
		}
		m, version, err = o.readManifest(ctx) // another process may have been faster, or an answer was lost
		if err == nil && !o.isPublished(m) && (tries == maxReads || !errors.Is(failed, ErrChanged)) {
			if !errors.Is(failed, errEnded) { // otherwise the job may have published the output, and another one has replaced it since
				return m, false, fmt.Errorf("publish output %s: %w", o.name, failed)
			}
			err = failed
		}
	}
	switch {
	case err == nil:
		return m, true, nil
	case o.unpublished.Load():
		return m, false, fmt.Errorf("publish output %s: %w", o.name, err)
	}
	return m, false, fmt.Errorf("output %s %w: %w", o.name, storage.ErrMaybePublished, err)
}

// isPublished reports whether a manifest has parts of the job.
func (o *output) isPublished(m manifest.Manifest) bool {
	return m.WrittenBy(o.jobID) || slices.ContainsFunc(m.Parts, func(p manifest.Part) bool { return wrote(o.jobID, p.Name) })
}

// commitParts completes the parts' uploads, and then writes the manifest. m is the existing manifest, with the given version.
func (o *output) commitParts(ctx context.Context, m manifest.Manifest, version string, parts, quarantine []plan.Part) (manifest.Manifest, error) {
	there, err := o.unchanged(ctx, m, version)
	if err != nil {
		return m, err
	}
	list, err := o.writeConsumed(ctx, m) // like the parts, before the reservation is checked again: see Abort
	if err != nil {
		return m, err
	}
	files, err := o.expandLists(ctx, parts)
	if err != nil {
		return m, err
	}
	names := make([]string, len(files))
	g, within := errgroup.WithContext(ctx)
	g.SetLimit(parallel)
	for i, p := range files {
		g.Go(func() (err error) {
			names[i], err = o.completePart(within, there.staged[p.Name], p)
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return m, err
	}
	if _, err := o.held(ctx); err != nil {
		return m, err
	}
	before, err := o.previousQuarantine(ctx, m, there)
	if err != nil {
		return m, err
	}
	next := manifest.New(o.jobID, func(i int) string { return names[i] }, files, append(before, quarantine...))
	if o.loc.Mode == plan.Append {
		next = m.Extended(next, func(name string) bool { return there.files[name].Key != "" })
		next.Consumed = list
	}
	err = o.assembleQuarantine(ctx, next, quarantine)
	if err == nil {
		err = failpoint.Check(failpoint.OutputLinked)
	}
	if err == nil {
		o.unpublished.Store(false)
		err = o.write(ctx, o.key(manifestName), next.Encode(), Condition{Absent: version == "", Version: version})
	}
	if errors.Is(err, ErrChanged) && o.loc.Mode != plan.Append { // else the job can add its parts to what is there now
		err = manifest.Appeared(o.name.String())
	}
	if err == nil {
		if _, err = o.held(ctx); errors.Is(err, errEnded) {
			err = o.retractManifest(ctx)
		}
	}
	return next, err
}

var errEnded = errors.New("this job has ended")

// held returns the reservation, or an error if the job no longer has it.
func (o *output) held(ctx context.Context) (reserved, error) {
	holder, _, err := o.holder(ctx)
	if err == nil && holder.Job == "" {
		err = permanentf("%w, or something has removed %s", errEnded, o.name.with(o.key(reservedName)))
	} else if err == nil && holder.Job != o.jobID {
		err = permanentf("%w, and job %s writes there now", errEnded, holder.Job)
	} else if err == nil && holder.Aborted {
		err = permanentf("%w: it was aborted", errEnded)
	}
	return holder, err
}

// unchanged returns what is there. The error says if the job no longer has the output, or if something has appeared there.
func (o *output) unchanged(ctx context.Context, m manifest.Manifest, version string) (contents, error) {
	there, err := o.list(ctx, nil)
	if err != nil {
		return there, err
	}
	holder, err := o.held(ctx)
	if err != nil {
		return there, err
	}
	err = o.check(there, namesIn(m))
	if errors.Is(err, fs.ErrExist) || o.loc.Mode == plan.Replace && version != holder.Previous {
		err = manifest.Appeared(o.name.String())
	}
	return there, err
}
