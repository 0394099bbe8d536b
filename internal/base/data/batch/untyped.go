package batch

import (
	"reflect"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
)

// Type returns the type of the records.
func (c *RowCodec) Type() reflect.Type { return c.typ }

// Renamed returns a codec whose columns have other names, one for each.
func (c *RowCodec) Renamed(names []string) *RowCodec {
	renamed := *c
	renamed.zoned, renamed.unsorted = nil, nil
	renamed.fields = slices.Clone(c.fields)
	for i, name := range names {
		renamed.fields[i].name = name
	}
	renamed.schema = arrow.NewSchema(describe(renamed.fields), nil)
	return &renamed
}

// ColumnAt returns the number of the column that holds the field at an offset of the records, or the value of the Optional there. It returns
// false unless that is a number, a string, a date or a time that is stored without a conversion.
func (c *RowCodec) ColumnAt(offset uintptr) (column int, ok bool) {
	for i, f := range c.fields {
		value := f.column
		if o, ok := value.(optionalColumn); ok {
			value = o.value
		}
		switch value.(type) {
		case fixedWidth, stringColumn, timeColumn:
			if f.offset == offset {
				return i, c.whole == nil
			}
		}
	}
	return 0, false
}
