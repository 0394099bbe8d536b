package checkpoint

import "github.com/apache/arrow/go/v15/arrow"

// Column describes a column of a piece, or a part of one. Frames have no schema, and a reader that is not the job has no other source of it.
type Column struct {
	Name string `json:"name"`
	// Type is Arrow's name: "struct", "list", "fixed_size_list", or that of a type without parts, with its parameters.
	Type     string   `json:"type"`
	Nullable bool     `json:"nullable,omitempty"`
	Len      int32    `json:"len,omitempty"` // of a list of fixed size
	Inner    []Column `json:"inner,omitempty"`
}

func columnsOf(fields []arrow.Field) (columns []Column) {
	for _, f := range fields {
		c := Column{Name: f.Name, Type: f.Type.String(), Nullable: f.Nullable}
		if nested, ok := f.Type.(arrow.NestedType); ok {
			c.Type, c.Inner = nested.Name(), columnsOf(nested.Fields())
		}
		if list, ok := f.Type.(*arrow.FixedSizeListType); ok {
			c.Len = list.Len()
		}
		columns = append(columns, c)
	}
	return columns
}
