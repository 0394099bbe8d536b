package parquetio

import (
	"fmt"
	"io"

	"fletch/format/internal/drift"
	"fletch/format/internal/parquet"
	"fletch/internal/base/files/columns"
	"fletch/internal/base/files/readnotes"
	"fletch/internal/base/plan"
)

// noteUnread notes the columns of a file that no field takes.
func (r *reader) noteUnread(f *file) {
	fields, _, _ := schemaOf(r.records, 1) //nolint:errcheck // it also has the names of fields that can't be written
	readnotes.NoteUnread(r.ctx, f.in.Path, drift.Unread(driftColumns(f.footer.Root), driftColumns(fields)))
}

// maxComparedBytes limits the memory for the footer of an earlier part, whose length may be damaged.
const maxComparedBytes = 1 << 30

// CompareColumns says how the writer's columns differ from those of an earlier part.
func (w *writer) CompareColumns(name string, part *io.SectionReader, _ bool) (columns.Changes, error) {
	read := func(at int64, n int) ([]byte, error) {
		data := make([]byte, n)
		_, err := io.ReadFull(io.NewSectionReader(part, at, int64(n)), data)
		return data, err
	}
	var held int64
	hold := func(n int64) error {
		if held += n; held > maxComparedBytes {
			return fmt.Errorf("its footer needs more than %d bytes", maxComparedBytes)
		}
		return nil
	}
	f := &file{in: plan.FileRange{Path: name, Size: part.Size()}}
	footer, err := f.readFooter(read, func(*parquet.Footer) []int { return nil }, hold)
	if err != nil {
		return columns.Changes{}, err
	}
	return drift.Compare(driftColumns(footer.Root), driftColumns(w.shred.root)), nil
}

func driftColumns(group *parquet.Node) (all []drift.Column) {
	for _, n := range group.Children {
		c := driftColumn(n)
		c.Nullable = n.Repetition == parquet.Optional
		all = append(all, c)
	}
	return all
}

func driftColumn(n *parquet.Node) drift.Column {
	switch {
	case !n.IsGroup():
		return drift.Column{Name: n.Name, Type: driftType(n)}
	case n.Logical.Kind == parquet.Map && len(n.Children) == 1:
		return drift.Column{Name: n.Name, Type: drift.Map, Fields: driftColumns(n.Children[0]), ByPosition: true}
	case n.Logical.Kind == parquet.List && len(n.Children) == 1 && len(n.Children[0].Children) == 1:
		return drift.List(n.Name, driftColumn(n.Children[0].Children[0]))
	case n.Logical.Kind == parquet.List && len(n.Children) == 1: // the older form, without a level in between
		return drift.List(n.Name, driftColumn(n.Children[0]))
	}
	return drift.Column{Name: n.Name, Type: drift.Struct, Fields: driftColumns(n)}
}

func driftType(n *parquet.Node) string {
	switch kind := n.Logical.Kind; {
	case kind == parquet.Null:
		return drift.Null
	case kind == parquet.Timestamp || n.Type == parquet.Int96:
		return drift.Time
	case kind == parquet.Decimal || kind == parquet.Date:
		return n.Logical.String()
	case n.Type == parquet.Int32 || n.Type == parquet.Int64:
		return drift.Integer
	case n.Type == parquet.Float || n.Type == parquet.Double:
		return drift.Float
	case n.Type == parquet.ByteArray:
		return drift.String
	}
	return n.String()
}
