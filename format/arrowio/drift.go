package arrowio

import (
	"cmp"
	"io"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/arrowconv"
	"fletch/format/internal/drift"
	"fletch/internal/base/files/columns"
	"fletch/internal/base/files/readnotes"
)

// noteUnread notes the columns of the file that no field takes.
func (f *file) noteUnread() {
	fields := driftColumns(arrowconv.ExportSchema(f.schema).Fields())
	readnotes.NoteUnread(f.ctx, f.in.Path, drift.Unread(driftColumns(fieldsOf(f.columns.columns)), fields))
}

// CompareColumns says how the writer's columns differ from those of an earlier part.
func (w *writer) CompareColumns(_ string, part *io.SectionReader, _ bool) (changes columns.Changes, err error) {
	stored := &storedFile{ReaderAt: part, size: part.Size(), alloc: memory.DefaultAllocator}
	err = catchPanic(func() error {
		footer, err := stored.readFooter()
		if err == nil {
			changes = drift.Compare(driftColumns(fieldsOf(footer.schema.columns)), driftColumns(w.schema.Fields()))
		}
		return err
	})
	return changes, cmp.Or(stored.err, err)
}

func driftColumns(fields []arrow.Field) (all []drift.Column) {
	for _, f := range fields {
		c := driftColumn(f)
		c.Nullable = f.Nullable
		all = append(all, c)
	}
	return all
}

func driftColumn(f arrow.Field) drift.Column {
	switch t := f.Type.(type) {
	case *arrow.MapType:
		return drift.Column{Name: f.Name, Type: drift.Map, Fields: driftColumn(t.ElemField()).Fields}
	case *arrow.DictionaryType:
		return driftColumn(arrow.Field{Name: f.Name, Type: t.ValueType})
	case arrow.ListLikeType:
		return drift.List(f.Name, driftColumn(t.ElemField()))
	case *arrow.StructType:
		return drift.Column{Name: f.Name, Type: drift.Struct, Fields: driftColumns(t.Fields())}
	}
	return drift.Column{Name: f.Name, Type: driftType(f.Type)}
}

func driftType(t arrow.DataType) string {
	switch id := t.ID(); {
	case arrow.IsInteger(id):
		return drift.Integer
	case arrow.IsFloating(id):
		return drift.Float
	case arrow.IsBaseBinary(id), id == arrow.STRING_VIEW, id == arrow.BINARY_VIEW:
		return drift.String
	case id == arrow.TIMESTAMP:
		return drift.Time
	}
	return t.String()
}
