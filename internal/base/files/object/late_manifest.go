package object

import (
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"fletch/fault"
	"fletch/internal/base/files/manifest"
)

// The first manifest of a job may land after the job's process has ended, and only another manifest can prevent that.
// So the job's files must stay until the output has a manifest. An active tombstone hides them meanwhile: see
// late_parts.go. If the late manifest comes first, it finds all that it names. Otherwise the clean-up of the job that
// was faster removes the files.

// expectLateManifest gives the job an active tombstone, unless the output has a manifest. A file system
// needs none, because it can stop the write.
func (o *output) expectLateManifest(ctx context.Context) error {
	if files, ok := o.client.(FileClient); ok {
		err := files.Settle(ctx)
		if err == nil {
			o.unsettled.Store(false)
		}
		return err
	}
	if _, version, err := o.readManifest(ctx); err != nil || version != "" {
		return err
	}
	return o.activate(ctx, tombstone{dir: o.key(""), job: o.jobID, created: time.Now()})
}

// mayBeNamedLate reports whether an output without a manifest must keep an object.
func (c *contents) mayBeNamedLate(key string) bool {
	return slices.ContainsFunc(c.tombstones, func(t tombstone) bool {
		name := strings.TrimPrefix(key, t.dir)
		return t.active && (belongsTo(t.job, name) || manifest.IsPage(name))
	})
}

// checkNoLateManifest refuses to append to a manifest that has landed since this job began. The user may have found
// no manifest, and repeated the failed command.
func checkNoLateManifest(m manifest.Manifest, there survey) error {
	isLate := func(t tombstone) bool { return t.active && t.job == m.Job }
	if there.holder.Previous != "" || !slices.ContainsFunc(there.tombstones, isLate) {
		return nil
	}
	return fault.Permanentf("%w: the commit of the failed job %s has reached the store late, so this job has "+
		"published nothing: run it again only if it writes other records", manifest.ErrConflict, m.Job)
}

// noteOrphans remembers if other jobs have left parts that m does not name. Other programs read those, so this job
// must not succeed without its clean-up.
func (o *output) noteOrphans(there contents, m manifest.Manifest) {
	if len(there.jobs) == 1 { // this one
		return
	}
	named := namesIn(m)
	for name := range there.files {
		if there.isOrphan(name, named) && manifest.IsAttemptPart(path.Base(name)) && !manifest.Wrote(o.jobID, name) {
			o.sawOrphans.Store(true)
		}
	}
}
