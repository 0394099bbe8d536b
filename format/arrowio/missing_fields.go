package arrowio

import (
	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/dirs"
	"fletch/format/internal/missingfield"
)

// names collects the columns that the files of a split have, to warn of fields that none has.
type names struct {
	fields  *missingfield.Fields
	records bool // there was one
}

func newNames(records *arrow.Schema) *names {
	return &names{fields: missingfield.New(arrow.Field{Type: arrow.StructOf(records.Fields()...)})}
}

// add notes the columns of a file that has been read.
func (n *names) add(f *file) {
	if f.columns == nil {
		return
	}
	columns := make([]arrow.Field, len(f.columns.columns))
	for i, c := range f.columns.columns {
		columns[i] = c.Field
	}
	n.fields.Add(arrow.StructOf(columns...))
	for i, field := range f.schema.Fields() {
		if dirs.Has(f.in.Path, field.Name) {
			n.fields.Supply(i)
		}
	}
}

// report is called at the end of the split.
func (n *names) report(warnIfAll func(topic, text string)) {
	if warnIfAll != nil {
		n.fields.Report(warnIfAll, n.records, "")
	}
}
