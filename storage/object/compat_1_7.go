// A master of version 1.7 may write the manifest of a job without its quarantine.

package object

import (
	"context"
	"errors"
	"io"

	"fletch/internal/files/manifest"
	"fletch/internal/plan"
)

// restoreQuarantine writes the quarantine of a manifest that another process has written, if it differs from its
// description. A master of version 1.7 stages none. It knows no updates, so the commit is no repair, and the earlier
// lines have not moved.
func (o *output) restoreQuarantine(ctx context.Context, m manifest.Manifest, parts []plan.Part) error {
	if m.Job != o.jobID || m.Quarantine == nil || len(parts) == 0 || o.loc.Update != nil {
		return nil
	}
	is, err := o.client.Stat(ctx, o.key(manifest.QuarantineName))
	if err == nil && is.Size == m.Quarantine.Bytes {
		if sum, err := o.copy(ctx, io.Discard, is.Key, is.Size); err == nil && sum == m.Quarantine.Sum() {
			return nil
		}
	}
	before := m.Quarantine.Bytes
	for _, p := range parts {
		before -= p.Bytes
	}
	if err = o.stageQuarantine(ctx, m, earlierLines{copy: o.firstLines(ctx, before)}, parts); err == nil {
		return o.publishQuarantine(ctx, m)
	}
	if _, missing := o.client.Stat(ctx, o.staged(parts[0].Name)); errors.Is(missing, ErrNotFound) { // that process has finished
		return nil
	}
	return err
}
