package dirs

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/fault"
)

// Columns are the columns that a file lacks and that its directory names supply.
type Columns struct {
	Files   *arrow.Schema // the other columns, which are in the file
	schema  *arrow.Schema // of the records
	columns []*Column     // by field of schema; nil for those in the file
}

// For returns the columns of a schema that a file's directory names supply, or nil if there are none. The function has reports whether the
// file has a column.
func For(path string, schema *arrow.Schema, has func(column string) bool) (*Columns, error) {
	g := &Columns{schema: schema, columns: make([]*Column, schema.NumFields())}
	var rest []arrow.Field
	for i, f := range schema.Fields() {
		if Has(path, f.Name) && !has(f.Name) {
			c, err := New(path, f)
			if err != nil {
				return nil, err
			}
			g.columns[i] = c
		} else {
			rest = append(rest, f)
		}
	}
	switch len(rest) {
	case schema.NumFields():
		return nil, nil
	case 0:
		return nil, fault.WithClass(fault.Permanent, fmt.Errorf("%s: all fields of the records are names of directories: add a field that the file has", path))
	}
	g.Files = arrow.NewSchema(rest, nil)
	return g, nil
}

// Complete adds the columns to a batch of Files, which it releases. Its strings may be dictionary arrays.
func (g *Columns) Complete(rec arrow.Record) arrow.Record {
	defer rec.Release()
	all, fields, next := make([]arrow.Array, len(g.columns)), g.schema.Fields(), 0
	for i, c := range g.columns {
		if c != nil {
			all[i] = array.MakeFromData(c.Rows(int(rec.NumRows())))
			continue
		}
		all[i], fields[i].Type = rec.Column(next), rec.Column(next).DataType()
		next++
	}
	metadata := g.schema.Metadata()
	return array.NewRecord(arrow.NewSchema(fields, &metadata), all, rec.NumRows())
}
