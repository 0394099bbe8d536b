package table

import (
	"fmt"
	"maps"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/format/internal/parquet"
	"fletch/format/internal/tablescan"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/where"
)

var positionColumns = arrow.NewSchema([]arrow.Field{
	{Name: "file_path", Type: arrow.BinaryTypes.String}, {Name: "pos", Type: arrow.PrimitiveTypes.Int64},
}, nil)

// applyPositions reads the targets' position deletes. These are sorted by data file, as splits are, so the range of the targets' names skips
// the pages that concern other tasks.
func (r *reader) applyPositions(targets []*target) error {
	var files deleteFiles
	byLocation := map[string][]*target{}
	for _, t := range targets {
		if t.Vector == nil { // a vector replaces them
			byLocation[t.Location] = append(byLocation[t.Location], t)
		}
		if err := files.add(r.layout.Store, 0, t.Positions, t.Sequence); err != nil {
			return err
		}
	}
	shared := sharing(targets)
	for _, number := range slices.Sorted(maps.Keys(shared)) {
		if d := r.layout.Deletes[number]; d.Keys == nil {
			if err := files.add(r.layout.Store, 0, d.Files, oldest(shared[number])); err != nil {
				return err
			}
		}
	}
	if len(files.ranges) == 0 || len(byLocation) == 0 {
		return nil
	}
	locations := slices.Sorted(maps.Keys(byLocation))
	ours, err := where.Parse("file_path", "between", []any{locations[0], locations[len(locations)-1]})
	if err != nil {
		return err
	}
	spec := tablescan.Spec{Records: positionColumns, Conditions: ours, Project: projectPositions}
	return r.each(spec, files.ranges, func(in tablescan.Reader, rec arrow.Record) error {
		if err := markPositions(rec, files.sequences[in.Range().Path][0], byLocation); err != nil {
			return fmt.Errorf("%s: %w", in.Range().Path, err)
		}
		return nil
	})
}

func projectPositions(_ plan.FileRange, f *parquet.Footer) (*parquet.Node, error) {
	for _, column := range positionColumns.Fields() {
		if !slices.ContainsFunc(f.Root.Children, func(n *parquet.Node) bool { return n.Name == column.Name }) {
			return nil, Errorf("the file should have position deletes, but lacks the column %s: the table is damaged", column.Name)
		}
	}
	return f.Root, nil
}

func markPositions(rec arrow.Record, sequence int64, byLocation map[string][]*target) error {
	locations := rec.Column(0).(*array.String)
	var targets []*target
	for i, row := range rec.Column(1).(*array.Int64).Int64Values() {
		if i == 0 || locations.Value(i) != locations.Value(i-1) {
			targets = byLocation[locations.Value(i)]
		}
		for _, t := range targets {
			if sequence < t.Sequence {
				continue
			}
			if err := t.deleted.add(row); err != nil {
				return err
			}
		}
	}
	return nil
}
