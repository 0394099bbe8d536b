package object

import (
	"context"
	"strings"

	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// A repair, or a job that replaces partitions, commits a manifest without the old parts, and deletes them after that.
// An append leaves other files alone that the manifest does not name, so the manifest lists these as removed. Any
// process can then finish the work. The reservation stays until then, and makes readers follow the manifest.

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

// ListFiles implements publish.StoreOutput.
func (o *output) ListFiles(ctx context.Context, parts []plan.Part) ([]publish.ListedFile, []string, error) {
	m, _, err := o.readManifest(ctx)
	if err != nil {
		return nil, nil, o.wrap(err)
	}
	there, err := o.list(ctx, nil)
	if err != nil {
		return nil, nil, o.wrap(err)
	}
	staged, err := o.expandLists(ctx, parts)
	return staged, there.published(m, o.leftoverParts(m, there)), o.wrap(err)
}

// choose returns the files that a commit adds, and those that must go once the manifest after m is written.
func (o *output) choose(
	ctx context.Context, commit *publish.Commit, m manifest.Manifest, there contents, parts []plan.Part,
) ([]plan.Part, map[string]bool, error) {
	files, err := o.expandLists(ctx, parts)
	removed := map[string]bool{}
	if err != nil || o.loc.Mode != plan.Append {
		return publish.PartsOf(files), removed, err
	}
	removed = o.leftoverParts(m, there)
	files, names, err := commit.Choose(ctx, files, there.published(m, removed), o.sizes(ctx, there))
	for _, name := range names {
		removed[name] = true
	}
	return publish.PartsOf(files), removed, err
}

// leftoverParts returns the names of the parts that the commit of m has removed, but that are still there.
func (o *output) leftoverParts(m manifest.Manifest, there contents) map[string]bool {
	removed := map[string]bool{}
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
	return removed
}

// published returns the names of the files that count in an output with the manifest m, in any order.
func (c *contents) published(m manifest.Manifest, leftovers map[string]bool) (names []string) {
	named := namesIn(m)
	for name := range c.files {
		if named[name] || !leftovers[name] && !c.isOrphan(name, named) {
			names = append(names, name)
		}
	}
	return names
}
