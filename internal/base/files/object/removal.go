package object

import (
	"context"
	"strings"

	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// A repair commits a manifest without the old parts, and deletes them after that. An append leaves other files alone
// that the manifest does not name, so the manifest lists these as removed. Any process can then finish the work. The
// reservation stays until then, and makes readers follow the manifest.

// CheckRemoval implements publish.StoreOutput.
func (o *output) CheckRemoval(ctx context.Context, r plan.Removal) error {
	m, _, err := o.readManifest(ctx)
	if err != nil {
		return o.wrap(err)
	}
	there, err := o.list(ctx, nil)
	if err != nil {
		return o.wrap(err)
	}
	_, err = m.Removable(r, o.sizes(ctx, there))
	return err
}

// sizes returns those of the listed files.
func (o *output) sizes(ctx context.Context, there contents) manifest.Sizes {
	return func(name string) (int64, bool, error) {
		f, exists := there.files[name]
		if files, ok := o.client.(FileClient); ok && f.Size == UnknownSize {
			size, err := files.Size(ctx, f.Key)
			return size, err == nil, Ignore(err, ErrNotFound)
		}
		return f.Size, exists, nil
	}
}

// removedParts returns the names of the parts that must go once the manifest after m is written. r may be nil.
func (o *output) removedParts(
	ctx context.Context, m manifest.Manifest, there contents, r *plan.Removal,
) (map[string]bool, error) {
	removed := map[string]bool{}
	if o.loc.Mode != plan.Append {
		return removed, nil
	}
	for _, name := range m.Removed { // they stay if the reservation was removed before its clean-up
		if _, exists := there.files[name]; exists && name != manifest.QuarantineName {
			removed[name] = true
		}
	}
	if there.isReplacing(m) { // that job has lost its reservation
		for _, key := range orphanedParts(there, m, false, true) {
			if name := strings.TrimPrefix(key, o.key("")); !belongsTo(o.jobID, name) && !manifest.IsPage(name) {
				removed[name] = true
			}
		}
	}
	if r == nil {
		return removed, nil
	}
	names, err := m.Removable(*r, o.sizes(ctx, there))
	for _, name := range names {
		removed[name] = true
	}
	return removed, err
}
