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
	"fletch/storage/internal/manifest"
)

// parallel is how many requests a master makes at once while it publishes an output.
const parallel = 32

// Publish implements storage.Output.
func (o *output) Publish(parts []plan.Part, quarantine ...plan.Part) error {
	if len(parts) == 0 {
		return permanentf("publish output %s: it has no parts: an empty result has one empty part", o.name)
	}
	ctx := context.Background()
	m, version, err := o.readManifest(ctx)
	for tries := 0; err == nil && !o.isPublished(m); tries++ {
		next, failed := o.commitParts(ctx, m, version, parts, quarantine)
		if failed == nil {
			m = next
			break
		}
		m, version, err = o.readManifest(ctx) // another master may have been faster, or an answer was lost
		if err == nil && !o.isPublished(m) && (tries == maxReads || !errors.Is(failed, ErrChanged)) {
			err = failed
		}
	}
	if err == nil && o.loc.Mode != plan.Create {
		if err = o.completeQuarantine(ctx, m, quarantine); errors.Is(err, ErrNotFound) { // it was done, and what had been staged was removed
			err = nil
		}
	}
	if err == nil {
		err = o.clean(ctx)
	}
	if err != nil {
		if _, held := o.held(ctx); errors.Is(held, errEnded) { // another master has aborted the job: what has appeared after that must go
			err = errors.Join(err, o.clean(ctx))
		}
		return fmt.Errorf("publish output %s: %w", o.name, err)
	}
	o.ended.Store(true)
	return nil
}

// isPublished reports whether a manifest has parts of the job.
func (o *output) isPublished(m manifest.Manifest) bool {
	return m.Job == o.jobID || slices.ContainsFunc(m.Parts, func(p manifest.Part) bool { return wrote(o.jobID, p.Name) })
}

// commitParts completes the parts' uploads, and then writes the manifest. m is the existing manifest, with the given version.
func (o *output) commitParts(ctx context.Context, m manifest.Manifest, version string, parts, quarantine []plan.Part) (manifest.Manifest, error) {
	there, err := o.unchanged(ctx, m, version)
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
	if before := m.Quarantine; o.loc.Mode == plan.Append && before != nil {
		quarantine = append([]plan.Part{{Rows: before.Rows, Bytes: before.Bytes, CRC32C: before.Sum()}}, quarantine...)
	}
	next := manifest.New(o.jobID, func(i int) string { return names[i] }, files, quarantine)
	switch o.loc.Mode {
	case plan.Create:
		err = o.completeQuarantine(ctx, next, quarantine)
	case plan.Append:
		next = m.Extended(next, func(name string) bool { return there.files[name].Key != "" })
	}
	if err == nil {
		err = failpoint.Check(failpoint.OutputLinked)
	}
	if err == nil {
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
