package iceberg

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

const (
	maxListBytes        = 64 << 20
	maxListContentBytes = 256 << 20
)

// manifest is a record of a manifest list. Version 1 may lack the counts.
type manifest struct {
	Location     string         `iceberg:"500 manifest_path required"`
	Size         int64          `iceberg:"501 manifest_length required"`
	SpecID       *int32         `iceberg:"502 partition_spec_id required"` // nil if the snapshot has no list
	Content      int32          `iceberg:"517 content"`
	Sequence     int64          `iceberg:"515 sequence_number"`
	MinSequence  int64          `iceberg:"516 min_sequence_number"`
	Snapshot     *snapshotID    `iceberg:"503 added_snapshot_id"`
	Added        *int64         `iceberg:"504 added_files_count"`
	Existing     *int64         `iceberg:"505 existing_files_count"`
	Deleted      *int64         `iceberg:"506 deleted_files_count"`
	AddedRows    int64          `iceberg:"512 added_rows_count"`
	ExistingRows int64          `iceberg:"513 existing_rows_count"`
	DeletedRows  int64          `iceberg:"514 deleted_rows_count"`
	Partitions   []fieldSummary `iceberg:"507 partitions"`
	Key          []byte         `iceberg:"519 key_metadata"`

	pruned  bool      // no row in its partitions matches the job's conditions
	addedBy *snapshot // if set, only the files that this commit has added are read
}

// The contents of manifests.
const (
	ofData = iota
	ofDeletes
)

// fieldSummary describes the values of one partition field in a manifest.
type fieldSummary struct {
	Nulls *bool   `iceberg:"509 contains_null"`
	NaNs  *bool   `iceberg:"518 contains_nan"`
	Lower *[]byte `iceberg:"510 lower_bound"`
	Upper *[]byte `iceberg:"511 upper_bound"`
}

func (m *manifest) counted() bool { return m.Added != nil && m.Existing != nil && m.Deleted != nil }

// manifests returns the manifests of a snapshot.
func (s *scan) manifests(ctx context.Context, of *snapshot) ([]*manifest, error) {
	list, err := s.readList(ctx, of)
	if short := checkTotals(list, of); err == nil && short != nil {
		// Spark miscounts when it removes a file that was added twice, and later snapshots inherit the totals.
		err = s.Mismatch(fmt.Sprintf("%.300s is damaged, or its writer has miscounted: %v", of.List, short))
	}
	return list, err
}

func (s *scan) readList(ctx context.Context, of *snapshot) (list []*manifest, _ error) {
	switch {
	case of.KeyID != "":
		return nil, encrypted(of.List)
	case of.List == "" && of.Manifests == nil:
		return nil, damaged("the metadata file", fmt.Errorf("snapshot %d has no manifest list", of.ID))
	case of.List == "":
		for _, location := range of.Manifests {
			list = append(list, &manifest{Location: location})
		}
		return list, nil
	}
	err := s.readAvro(ctx, of.List, 0, maxListBytes, func(data []byte) (err error) {
		list, err = s.parseList(ctx, data)
		return err
	})
	return list, err
}

func (s *scan) parseList(ctx context.Context, data []byte) (list []*manifest, _ error) {
	c, err := parseContainer(data, &s.listSchemas)
	if err != nil {
		return nil, err
	}
	var m manifest
	c.lasting = s.writing
	err = c.each(ctx, maxListContentBytes, &m, func() error {
		switch {
		case len(m.Key) > 0:
			return encrypted(m.Location)
		case m.Content != ofData && m.Content != ofDeletes:
			return fmt.Errorf("a manifest has the unknown content %d", m.Content)
		case m.SpecID == nil:
			return errors.New("a manifest has no partition spec")
		case len(list) == maxElements:
			return fmt.Errorf("it has more than %d manifests", maxElements)
		}
		if m.pruned = m.isEmpty(); !m.pruned { // otherwise its spec may have been removed
			spec, err := s.spec(*m.SpecID)
			if err != nil {
				return err
			}
			m.pruned = !spec.summariesMayMatch(s.Scan, m.Partitions)
		}
		if m.Location, m.Key = strings.Clone(m.Location), nil; !s.writing {
			m.Partitions = nil
		}
		list = append(list, new(m))
		m = manifest{}
		return nil
	})
	return list, err
}

// tally is the sum of the counts of some manifests.
type tally struct {
	added, deleted, live, rows metric
	incomplete                 bool
}

func tallyOf(list []*manifest, content int32) (t tally) {
	for _, m := range list {
		switch {
		case m.Content != content:
		case !m.counted():
			t.incomplete = true
		default:
			t.added += metric(*m.Added)
			t.deleted += metric(*m.Deleted)
			t.live += metric(*m.Added + *m.Existing)
			t.rows += metric(m.AddedRows + m.ExistingRows)
		}
	}
	return t
}

// checkTotals detects a list that was cut between two blocks, which is a valid Avro file.
func checkTotals(list []*manifest, of *snapshot) error {
	data, deletes, want := tallyOf(list, ofData), tallyOf(list, ofDeletes), of.Summary
	if !data.incomplete && data.live < want.Total && (data.rows != want.TotalRows || data.rows == 0) {
		return fmt.Errorf("it has %d of the snapshot's %d data files", data.live, want.Total)
	}
	if !deletes.incomplete && deletes.live < want.TotalDeletes {
		return fmt.Errorf("it has %d of the snapshot's %d delete files", deletes.live, want.TotalDeletes)
	}
	return nil
}
