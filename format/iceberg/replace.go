package iceberg

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"fletch/format/internal/table"
	"fletch/format/internal/tablesink"
)

// maxRewrites is how many manifests are in memory at once.
const maxRewrites = 8

func (h *head) LiveFiles(ctx context.Context) (files []tablesink.LiveFile, _ error) {
	list, err := h.manifests(ctx, h.snapshot)
	if err != nil {
		return nil, err
	}
	err = h.eachDataFile(ctx, list, list, func(f *contentFile, hasDeletes bool) {
		files = append(files, tablesink.LiveFile{
			Location: strings.Clone(f.Location), Partition: table.Key(f.partition.values), HasDeletes: hasDeletes,
		})
	})
	return files, err
}

// replaces reports whether the commit may remove rows that an entry concerns.
func (s *successor) replaces(m *manifest, e *storedEntry) bool {
	switch c := s.commit; {
	case c.Mode == tablesink.Replace || c.Removes[path.Base(e.File.Location)]:
		return true
	case c.Mode == tablesink.Append:
		return false
	}
	return *m.SpecID != s.settings.SpecID || s.replaced[table.Key(e.partition)]
}

// checkUnchanged returns a conflict if other writers have changed the rows that the commit removes. A compaction is no change.
func (s *successor) checkUnchanged(ctx context.Context) error {
	later, complete := s.after(s.commit.Since)
	if !complete {
		return s.commit.Overtaken("a rollback or in snapshots that have expired")
	}
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(maxRewrites)
	for _, other := range later {
		if other.Summary.Operation != "replace" && (!s.commit.Blind || other.Summary.Replaces == "") {
			reads.Go(func() error { return s.checkSnapshot(ctx, other) })
		}
	}
	return reads.Wait()
}

func (s *successor) checkSnapshot(ctx context.Context, other *snapshot) error {
	list, err := s.manifests(ctx, other)
	if err != nil {
		return err
	}
	conflict, unmarked := s.commit.Overtaken(fmt.Sprintf("snapshot %d (%.50s)", other.ID, other.Summary.Operation)), other.Summary.Deleted
	for _, m := range list {
		if m.Snapshot == nil || *m.Snapshot != other.ID {
			continue
		}
		_, entries, err := s.readEntries(ctx, m)
		if err != nil {
			return err
		}
		for _, e := range entries {
			if e.Status != existing && *e.Snapshot == other.ID && s.replaces(m, e) {
				return conflict
			} else if e.Status == deleted {
				unmarked--
			}
		}
	}
	if unmarked > 0 { // it has dropped whole manifests
		return conflict
	}
	return nil
}

// removeFiles rewrites the manifests that have replaced files. The delete files of a replaced partition stay: they apply only to older rows.
func (s *successor) removeFiles(ctx context.Context, list []*manifest) ([]*manifest, error) {
	all := s.commit.Mode == tablesink.Replace
	hasOtherSpec := func(m *manifest) bool { return m.Content == ofData && *m.SpecID != s.settings.SpecID }
	if all {
		list = slices.DeleteFunc(list, func(m *manifest) bool { return m.Content == ofDeletes })
	} else if s.commit.Mode == tablesink.ReplacePartitions && slices.ContainsFunc(list, hasOtherSpec) {
		return nil, table.Errorf("the table has files of an earlier partition spec, which may have rows of the replaced partitions: " +
			"rewrite these files first, or replace the whole table")
	}
	rewrites, ctx := errgroup.WithContext(ctx)
	rewrites.SetLimit(maxRewrites)
	for i, m := range list {
		if m.Content == ofData && (all || len(s.commit.Removes) > 0 || s.mayHaveWritten(m)) {
			rewrites.Go(func() (err error) {
				list[i], err = s.rewrite(ctx, m)
				return err
			})
		}
	}
	return list, rewrites.Wait()
}

// mayHaveWritten reports whether a manifest's summaries allow a partition that has new files.
func (s *successor) mayHaveWritten(m *manifest) bool {
	spec, err := s.spec(*m.SpecID)
	return err != nil || len(m.Partitions) != len(spec.fields) || slices.ContainsFunc(s.commit.Files, func(f tablesink.File) bool {
		for i, summary := range m.Partitions {
			if summary.excludes(spec.fields[i].result(), f.Partition[i]) {
				return false
			}
		}
		return true
	})
}

func (s fieldSummary) excludes(f *table.Field, v table.Value) bool {
	if v == nil || f.Kind == table.Float32 || f.Kind == table.Float64 || s.Lower == nil || s.Upper == nil {
		return false
	}
	lower, upper := safeBounds(f, *s.Lower, *s.Upper)
	return lower != nil && upper != nil && (compare(f, v, lower) < 0 || compare(f, v, upper) > 0)
}

func (s *successor) rewrite(ctx context.Context, m *manifest) (*manifest, error) {
	spec, entries, err := s.readEntries(ctx, m)
	entries = slices.DeleteFunc(entries, func(e *storedEntry) bool { return e.Status == deleted })
	if err != nil || !slices.ContainsFunc(entries, func(e *storedEntry) bool { return s.replaces(m, e) }) {
		return m, err
	}
	for _, e := range entries {
		if e.Status == added || m.Sequence == 0 {
			e.Sequence, e.FileSequence = cmp.Or(e.Sequence, &m.Sequence), cmp.Or(e.FileSequence, &m.Sequence)
		}
		if e.Status = existing; s.replaces(m, e) {
			e.Status, e.Snapshot, e.Sequence = deleted, &s.id, cmp.Or(e.Sequence, &m.Sequence)
			s.removedBytes.Add(e.File.Size)
		} else if e.Sequence == nil {
			return nil, damaged(m.Location, fmt.Errorf("%.300s has no sequence number", e.File.Location))
		}
	}
	return s.writeManifest(ctx, spec, entries)
}

// readEntries returns all entries of a manifest that has a snapshot ID.
func (s *successor) readEntries(ctx context.Context, m *manifest) (of *spec, entries []*storedEntry, err error) {
	err = s.readAvro(ctx, m.Location, m.Size, maxManifestBytes, func(data []byte) (err error) {
		of, entries, err = s.parseEntries(ctx, m, data)
		return err
	})
	return of, entries, err
}

func (s *successor) parseEntries(ctx context.Context, m *manifest, data []byte) (_ *spec, entries []*storedEntry, _ error) {
	c, p, err := openManifest(s.scan, m, data, &s.storedSchemas)
	if err != nil {
		return nil, nil, err
	}
	var e storedEntry
	c.lasting = true
	err = c.each(ctx, maxManifestBytes, &e, func() error {
		if err := p.set(e.File.Tuple); err != nil || e.Status < existing || e.Status > deleted || len(entries) == maxElements {
			return cmp.Or(err, fmt.Errorf("entry %d has an unknown status, or is one too many", len(entries)+1))
		}
		e.Snapshot, e.partition = cmp.Or(e.Snapshot, m.Snapshot), slices.Clone(p.values)
		entries, e = append(entries, new(e)), storedEntry{}
		return nil
	})
	return p.spec, entries, cmp.Or(err, m.checkComplete(int64(len(entries)), int64(len(data))))
}
