package convert

import (
	"reflect"
	"unsafe"
)

// Form decides how a format maps Go types to columns, where that differs from a shuffle.
type Form interface {
	// Conversion returns the conversion of a type and the form of what it stores, or nil if the type is stored by its structure.
	Conversion(t reflect.Type) (*Conversion, Form)
	// Nullable reports whether a struct is stored like an Optional. Its first field is the value, and its second is Valid; or it embeds such a struct alone.
	Nullable(t reflect.Type) bool
	// MapKey returns the conversion of a map's keys to the names of a JSON object, or nil.
	MapKey(t reflect.Type) *Conversion
	// Members returns the columns of a struct. If it returns false, they are its fields.
	Members(t reflect.Type) ([]Member, bool)
}

// Member is a column of a struct.
type Member struct {
	Name string
	// Index leads to the value through embedded structs, as in reflect.StructField. If it is empty, the value is the struct itself.
	Index []int
	Form  Form
	// Omit, if not nil, makes this an Omittable column, and reports whether a value is left out.
	Omit func(value unsafe.Pointer) bool
	// Marks become the metadata of the column.
	Marks map[string]string
}

// JSON is the text of a JSON value. Its column has the mark Raw.
type JSON string

// The marks are the keys of a column's metadata. A type without conversions has marks only in a Form.
const (
	// Raw marks strings that are JSON values.
	Raw = "fletch.raw"
	// Encoded marks strings that are the text of other values, and need not sort as these do.
	Encoded = "fletch.encoded"
	// Omittable marks a struct that has the real column as its one field. It is null where an object lacks the member.
	Omittable = "fletch.omittable"
	// Field marks the only field of a struct of the job, which could be mistaken for the box around a nullable value.
	Field = "fletch.field"
	// ZeroIfAbsent marks a member that is zero if it is null or missing.
	ZeroIfAbsent = "fletch.zero"
	// Embedded marks an Omittable member behind an embedded pointer. Null counts as a value there, so the pointer is allocated.
	Embedded = "fletch.embedded"
	// Quoted marks numbers and bools that are written in quotes.
	Quoted = "fletch.quoted"
)

// The values of the mark ZeroIfAbsent, besides the empty one.
const (
	// Expected says that the member's tag allows it to be missing.
	Expected = "expected"
	// Required says that neither the tag nor the type allows that, so its zero value would pass for data.
	Required = "required"
)

// Entries is the name of the elements of a list that holds a Go map, in place of "item".
const Entries = "entries"
