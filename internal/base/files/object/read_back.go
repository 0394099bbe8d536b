package object

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// wasDisturbed reports whether the survey after a commit, which may be nil, shows that a late request may have removed
// or restored a reservation. A store can pass the probe and still allow that: MinIO ignores If-Match on deletes and on
// missing objects.
func (o *output) wasDisturbed(m manifest.Manifest, after *survey) bool {
	if after == nil || !o.client.Limits().ThirdParty {
		return false
	}
	return after.holder.Job != o.jobID || o.lacksParts(m, after.contents)
}

// readBack returns an error unless the output has the job's complete result, and for a job that does not append, no
// other parts. It follows the clean-up: without the staged records, a job that overwrites the manifest later does not
// take this job's parts for orphans.
func (o *output) readBack(ctx context.Context) error {
	there, unlisted := o.list(ctx, nil)
	m, _, unread := o.readManifest(ctx)
	switch err := cmp.Or(unlisted, unread); {
	case err != nil:
		return fmt.Errorf("output %s %w: %w", o.name, publish.ErrMaybePublished, err)
	case !o.isPublished(m):
		return fault.Permanentf("publish output %s: the commit is lost, because the store ignores conditions "+
			"and another job has overwritten %s: run the job again, alone (%w)",
			o.name, manifestName, publish.ErrNotStaged)
	case o.lacksParts(m, there), o.loc.Mode != plan.Append && len(orphanedParts(there, m, false, true)) > 0:
		return fault.Permanentf("output %s %w, but its parts are not those that %s names, because the store ignores "+
			"conditions and jobs have overlapped: remove the output, and write it again with one job at a time",
			o.name, publish.ErrPublished, manifestName)
	}
	return nil
}

// lacksParts reports whether a part of this job is in a manifest, but not in a listing.
func (o *output) lacksParts(m manifest.Manifest, there contents) bool {
	return slices.ContainsFunc(m.Parts, func(p manifest.Part) bool {
		return there.files[p.Name].Key == "" && manifest.Wrote(o.jobID, p.Name)
	})
}
