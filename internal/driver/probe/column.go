package probe

import "slices"

// Column is a column, a part of one, or the whole record, with the Go type that reads it.
type Column struct {
	Name     string
	Type     Type      // empty if there is none
	Optional bool      // it may be null or missing
	Places   int       // of a decimal
	Inner    []*Column // the fields of a struct, the element of a list, or the key and the value of a map
	Stored   string    // its type in a Parquet or Arrow file
	// Unreadable says why no field can read the column. It is empty if one can.
	Unreadable string
}

// Type is the name of a Go type, or a kind of types.
type Type string

// The types. Numbers of other sizes also have their Go names.
const (
	Null     Type = "null" // the column has nothing else
	Bool     Type = "bool"
	Int      Type = "int64"
	Float    Type = "float64"
	String   Type = "string"
	Bytes    Type = "[]byte"
	Date     Type = "engine.Date"
	Time     Type = "time.Time"
	Duration Type = "time.Duration"
	Any      Type = "any"
	Decimal  Type = "decimal"
	Struct   Type = "struct"
	List     Type = "list"
	Map      Type = "map"
)

// MaxDigits is the number of digits of engine.Decimal.
const MaxDigits = 38

// SetDecimal sets the type that reads a stored decimal.
func (c *Column) SetDecimal(digits, places int32) {
	if c.Type = String; digits <= MaxDigits && 0 <= places && places <= MaxDigits {
		c.Type, c.Places = Decimal, int(places)
	}
}

// Readable returns the inner columns that can be read.
func (c *Column) Readable() []*Column {
	return slices.DeleteFunc(slices.Clone(c.Inner), func(c *Column) bool { return c.Unreadable != "" })
}

// Scalar reports whether the column, as a record, is one value without a name.
func (c *Column) Scalar() bool { return c.Type != Struct || c.Optional }
