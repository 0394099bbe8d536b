package iceberg

import (
	"context"
	"iter"
	"slices"

	"fletch/format/internal/tablesink"
)

func (h *head) History(ctx context.Context) iter.Seq2[tablesink.Version, error] {
	return func(yield func(tablesink.Version, error) bool) {
		for _, s := range h.lineage(h.snapshot.ID, h.snapshot.Sequence).snapshots {
			if !yield(h.describeVersion(ctx, s)) {
				return
			}
		}
	}
}

// describeVersion takes only a "replace" for a copy. A delete that rewrites files is an "overwrite", like an update.
func (h *head) describeVersion(ctx context.Context, s *snapshot) (v tablesink.Version, _ error) {
	v = tablesink.Version{Name: s.name(), Job: s.Summary.Job, Copies: s.Summary.Operation == "replace"}
	after, err := h.manifests(ctx, s)
	if err != nil {
		return v, err
	}
	if s.Parent == nil || h.byID[*s.Parent] == nil {
		mayInherit := func(m *manifest) bool {
			return m.Snapshot == nil || *m.Snapshot != s.ID || !m.counted() || *m.Existing > 0
		}
		v.Added, err = h.locations(ctx, slices.DeleteFunc(after, mayInherit))
		return v, err
	}
	before, err := h.manifests(ctx, h.byID[*s.Parent])
	if err == nil {
		v.Added, v.Removed, err = h.compareLists(ctx, before, after)
	}
	return v, err
}
