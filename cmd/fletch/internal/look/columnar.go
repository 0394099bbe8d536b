package look

import (
	"context"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/plan"
	"fletch/format/arrowio"
	"fletch/format/parquetio"
	"fletch/internal/probe"
)

// describe finds the columns and rows of Parquet or Arrow files in their metadata.
func (in *Input) describe(ctx context.Context) error {
	var format probe.Columnar = probe.With[arrowio.Option]()
	if in.Format == Parquet {
		format = probe.With(parquetio.Partial())
	}
	files := in.files
	if len(files) > in.limits().files {
		files = spread(files, 4*maxPlaces)
		in.note("The columns are those of %d of the %d files.", len(files), len(in.files))
	}
	type described struct {
		record    *Column
		rows      int64
		estimated bool
	}
	all, err := each(files, func(f plan.FileRange) (described, error) {
		d, err := format.Describe(&probe.Request{Context: ctx, File: f}, max(in.limits().batches/len(files), 4))
		return described{in.columnOf(arrow.Field{Type: arrow.StructOf(d.Fields...)}), d.Rows, d.Estimated}, err
	})
	if err != nil {
		return err
	}
	var size int64
	for i, d := range all {
		in.Rows, size, in.Estimated = in.Rows+d.rows, size+files[i].Size, in.Estimated || d.estimated
		switch {
		case i == 0 || d.rows > 0 && in.Rows == d.rows: // readers ignore the columns of a file without rows
			in.Record = d.record
		case d.rows > 0:
			in.merge(in.Record, d.record, files[i].Path)
		}
	}
	if len(files) < len(in.files) {
		in.Rows, in.Estimated = int64(float64(in.Rows)*float64(in.Bytes)/float64(size)), true
		for _, c := range in.Record.Inner {
			c.allowNulls()
		}
	}
	in.addDirectories()
	if in.reader = format; in.Format == Parquet && (in.partial || in.Record.lacksValues()) {
		in.Options = append(in.Options, "parquetio.Partial()")
	}
	return nil
}

// columnOf returns the column that reads a field of a file.
func (in *Input) columnOf(f arrow.Field) *Column {
	c := &Column{Name: f.Name, Optional: f.Nullable, Stored: f.Type.Name()}
	if _, nested := f.Type.(arrow.NestedType); !nested {
		c.Stored = f.Type.String()
	}
	switch t := f.Type.(type) {
	case *arrow.DictionaryType:
		f.Type = t.ValueType
		c = in.columnOf(f)
		c.Stored = "dictionary of " + c.Stored
	case arrow.DecimalType:
		if c.Type, c.Places = decimalType, int(t.GetScale()); t.GetPrecision() > maxDigits || c.Places < 0 || c.Places > maxDigits {
			c.Type, c.Places = stringType, 0
		}
	case *arrow.StructType:
		c.Type, c.Inner = structType, in.fieldsOf(t)
		if len(c.readable()) == 0 {
			c.Unreadable = "it has no fields that can be read"
		}
	case *arrow.MapType:
		key, value := in.columnOf(t.KeyField()), in.columnOf(t.ItemField())
		if value.Type == structType && len(value.Inner) == 0 {
			value = &Column{Name: value.Name, Type: nullType, Optional: true}
		}
		c.Type, c.Inner, c.Unreadable = mapType, []*Column{key, value}, max(key.Unreadable, value.Unreadable)
	case *arrow.ListType, *arrow.LargeListType, *arrow.FixedSizeListType:
		element := in.columnOf(t.(arrow.ListLikeType).ElemField())
		c.Type, c.Inner, c.Unreadable = listType, []*Column{element}, element.Unreadable
	default:
		if c.Type = leafOf(t); c.Type == "" {
			c.Unreadable = "Fletch can't read its type"
		}
		c.Optional = c.Optional || c.Type == nullType
	}
	if stored, ok := f.Metadata.GetValue(probe.Stored); ok {
		c.Stored = stored
	}
	return c
}

func (in *Input) fieldsOf(t *arrow.StructType) (fields []*Column) {
	for i, f := range t.Fields() {
		c := in.columnOf(f)
		if same := t.FieldIndices(f.Name); len(same) > 1 && (same[0] != i || in.Format == Arrow) { // parquetio reads the first one
			c.Unreadable = "another column has the same name"
		}
		fields = append(fields, c)
	}
	return fields
}

// leafOf returns the Go type of an Arrow type without parts, if there is one.
func leafOf(t arrow.DataType) Type {
	switch t.ID() {
	case arrow.NULL:
		return nullType
	case arrow.FLOAT16:
		return "float32"
	case arrow.STRING, arrow.LARGE_STRING, arrow.STRING_VIEW:
		return stringType
	case arrow.BINARY, arrow.LARGE_BINARY, arrow.BINARY_VIEW, arrow.FIXED_SIZE_BINARY:
		return bytesType
	case arrow.DATE32, arrow.DATE64:
		return dateType
	case arrow.TIMESTAMP:
		return timeType
	case arrow.DURATION, arrow.TIME32, arrow.TIME64:
		return spanType
	}
	if name := Type(t.Name()); leaves[name] != nil { // bool and numbers
		return name
	}
	return ""
}

// allowNulls takes back what statistics have proved, because they were not those of all files.
func (c *Column) allowNulls() {
	c.Optional = true
	for i, inner := range c.Inner {
		if c.Type != mapType || i > 0 {
			inner.allowNulls()
		}
	}
}

// lacksValues reports whether the column has a Parquet map that has only keys.
func (c *Column) lacksValues() bool {
	return c.Type == nullType && c.Stored == "" || slices.ContainsFunc(c.Inner, (*Column).lacksValues)
}

// merge widens a column so that it also reads that of another file.
func (in *Input) merge(c, other *Column, file string) {
	optional := c.Optional || other.Optional
	has := func(a, b Type) bool { return c.Type == a && other.Type == b || c.Type == b && other.Type == a }
	switch {
	case other.Type == nullType, c.Unreadable != "":
	case c.Type == nullType:
		*c = *other
	case c.Type == structType && other.Type == structType:
		in.mergeFields(c, other, file)
	case c.Type == other.Type && c.Type != decimalType:
		for i := range c.Inner {
			in.merge(c.Inner[i], other.Inner[i], file)
		}
	case has(dateType, timeType):
		c.Type = timeType
	case has(stringType, bytesType), has(stringType, decimalType):
		c.Type = stringType
	case c.isNumber() && other.isNumber():
		c.Type, c.Places = widerNumber(c.Type, other.Type), max(c.Places, other.Places)
	case !c.conflicts:
		c.conflicts = true
		in.note("The column %q is %s, but %s in %s. No field reads both.", c.Name, c.Stored, other.Stored, file)
	}
	if c.Optional = optional; !slices.Contains(strings.Split(c.Stored, " or "), other.Stored) {
		c.Stored += " or " + other.Stored
	}
}

func (in *Input) mergeFields(c, other *Column, file string) {
	known, places := len(c.Inner), align(namesOf(c.Inner), namesOf(other.Inner))
	shared := make([]bool, known)
	for i, f := range other.Inner {
		if at := places[i]; at >= 0 {
			shared[at] = true
			in.merge(c.Inner[at], f, file)
		} else {
			c.Inner = append(c.Inner, f)
		}
	}
	for i, f := range c.Inner {
		if i >= known || !shared[i] {
			f.Optional, in.partial = true, true
		}
	}
}

func (c *Column) isNumber() bool {
	return c.Type == decimalType || strings.Contains(string(c.Type), "int") || strings.HasPrefix(string(c.Type), "float")
}

func widerNumber(a, b Type) Type {
	switch both := string(a + b); {
	case strings.Contains(both, "float"):
		return floatType
	case strings.Count(both, "uint") == 2:
		return "uint64"
	case a == decimalType || b == decimalType || strings.Contains(both, "uint64"):
		return decimalType
	}
	return intType
}
