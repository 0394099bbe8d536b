package table

import (
	"cmp"

	"fletch/format/internal/exact"
	"fletch/format/internal/parquet"
)

// Schema has the columns of a table, and says how they are found in its files.
type Schema struct {
	Fields []*Field `json:"fields"`
	// ByID finds columns by Field.ID in files that have field IDs. Otherwise they are found by Field.Stored.
	ByID bool `json:"by_id,omitzero"`
	// WithoutIDs, if not empty, says why a file without field IDs can't be read, and what to do.
	WithoutIDs string `json:"without_ids,omitzero"`
}

// Field is a column, or a part of one.
type Field struct {
	Name string `json:"name"`
	// ID is unique among the fields of all structs, even if the files have no field IDs.
	ID int32 `json:"id"`
	// Stored has the names that the field may have in a file. Their case matters only with Schema.ByID.
	Stored []string `json:"stored,omitzero"`

	Kind      Kind     `json:"kind"`
	Precision int32    `json:"precision,omitzero"` // of a Decimal
	Scale     int32    `json:"scale,omitzero"`
	Length    int32    `json:"length,omitzero"` // of a Fixed
	Fields    []*Field `json:"fields,omitzero"` // of a Struct; the element of a List; the key and the value of a Map
	// Default is the value in files that lack the field. Any that is not nil makes a Struct consist of the defaults of its fields, and a List or
	// a Map empty.
	Default Value `json:"default,omitzero"`

	Type     string `json:"type,omitzero"` // as the format spells it, for people
	Required bool   `json:"required,omitzero"`
	// These matter only to writers.
	Local      bool `json:"local,omitzero"`       // a Timestamp has no zone
	MaxChars   int  `json:"max_chars,omitzero"`   // of a String; zero if there is no limit
	HasDefault bool `json:"has_default,omitzero"` // rows without the field would get a value that Fletch can't compute
	// Unsupported says why the field can't be read, as in "has the unknown type x". Its Kind is then Null.
	Unsupported string `json:"-"`
}

// Kind is the type of a field, without its parameters.
type Kind uint8

// The kinds, each with the encoding of its Value. Numbers are little-endian unless noted. Staged writes store the kinds' numbers.
const (
	Null           Kind = iota // it has no values
	Bool                       // a byte
	Int8                       // 4 bytes
	Int16                      // 4 bytes
	Int32                      // 4 bytes
	Int64                      // 8 bytes
	Float32                    // 4 bytes
	Float64                    // 8 bytes
	Decimal                    // the unscaled number in 16 bytes, big-endian
	Date                       // days since 1970, in 4 bytes
	Time                       // microseconds since midnight, in 8 bytes
	Timestamp                  // microseconds since 1970, in 8 bytes; one without a zone counts as UTC
	TimestampNanos             // nanoseconds since 1970, in 8 bytes
	String                     // its bytes
	Binary                     // its bytes
	Fixed                      // Length bytes
	UUID                       // 16 bytes
	Variant
	Struct
	List
	Map
)

// parquetTypes has the type that stands for each kind.
var parquetTypes = [...]parquet.Node{
	Null:           {Type: parquet.Int32, Logical: parquet.Logical{Kind: parquet.Null}},
	Bool:           {Type: parquet.Boolean},
	Int8:           {Type: parquet.Int32, Logical: parquet.Logical{Kind: parquet.Integer, Bits: 8, Signed: true}},
	Int16:          {Type: parquet.Int32, Logical: parquet.Logical{Kind: parquet.Integer, Bits: 16, Signed: true}},
	Int32:          {Type: parquet.Int32},
	Int64:          {Type: parquet.Int64},
	Float32:        {Type: parquet.Float},
	Float64:        {Type: parquet.Double},
	Decimal:        {Type: parquet.FixedLenByteArray, Length: 16, Logical: parquet.Logical{Kind: parquet.Decimal}},
	Date:           {Type: parquet.Int32, Logical: parquet.Logical{Kind: parquet.Date}},
	Time:           {Type: parquet.Int64, Logical: parquet.Logical{Kind: parquet.Time, Nanos: 1e3}},
	Timestamp:      {Type: parquet.Int64, Logical: parquet.Logical{Kind: parquet.Timestamp, Nanos: 1e3}},
	TimestampNanos: {Type: parquet.Int64, Logical: parquet.Logical{Kind: parquet.Timestamp, Nanos: 1}},
	String:         {Type: parquet.ByteArray, Logical: parquet.Logical{Kind: parquet.String}},
	Binary:         {Type: parquet.ByteArray},
	Fixed:          {Type: parquet.FixedLenByteArray},
	UUID:           {Type: parquet.FixedLenByteArray, Length: 16, Logical: parquet.Logical{Kind: parquet.UUID}},
	Variant:        {Column: -1, Logical: parquet.Logical{Kind: parquet.Variant}},
	Struct:         {Column: -1},
	List:           {Column: -1, Logical: parquet.Logical{Kind: parquet.List}},
	Map:            {Column: -1, Logical: parquet.Logical{Kind: parquet.Map}},
}

// Node returns the field's type, without children and levels.
func (f *Field) Node() *parquet.Node {
	n := parquetTypes[f.Kind]
	n.Name, n.Repetition, n.Length = f.Name, parquet.Optional, cmp.Or(n.Length, f.Length)
	n.Logical.Precision, n.Logical.Scale, n.Declared = f.Precision, f.Scale, &n
	return &n
}

// Fits reports whether a value has the length of the field's type.
func (f *Field) Fits(v Value) bool {
	n := parquet.Node{Type: parquetTypes[f.Kind].Type, Length: cmp.Or(parquetTypes[f.Kind].Length, f.Length)}
	return v == nil || f.Kind >= Struct || f.Kind != Null && f.Kind != Variant && (n.Width() == 0 || n.Width() == len(v))
}

const (
	// MaxDepth is how deep fields may be nested. A list takes two definition levels, of which there are 127.
	MaxDepth = 48
	// maxFixedBytes limits what a batch of nulls takes.
	maxFixedBytes = 1 << 20
)

// CheckFields returns an error unless the projection can rely on the fields.
func CheckFields(fields []*Field, depth int) error {
	for _, f := range fields {
		switch {
		case depth > MaxDepth:
			return Errorf("column %q is nested more than %d levels deep", f.Name, MaxDepth)
		case f.Kind == Decimal && (f.Scale < 0 || f.Scale > exact.Digits || f.Precision < 1 || f.Precision > exact.Digits),
			f.Kind == Fixed && (f.Length < 1 || f.Length > maxFixedBytes), !f.Fits(f.Default):
			*f = Field{Name: f.Name, ID: f.ID, Type: f.Type, Unsupported: "has an invalid type or default (" + f.Type + ")"}
		}
		if err := CheckFields(f.Fields, depth+1); err != nil {
			return err
		}
	}
	return nil
}

// Walk calls visit for some fields and all within them.
func Walk(fields []*Field, visit func(*Field)) {
	for _, f := range fields {
		visit(f)
		Walk(f.Fields, visit)
	}
}
