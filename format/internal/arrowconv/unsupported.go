package arrowconv

import "github.com/apache/arrow/go/v15/arrow"

// Unsupported stands for a valid type that the Arrow library lacks. To the library, it is a struct without fields, so its arrays say only
// which values are null. Every other value is bad, with an error that names the type.
type Unsupported struct {
	*arrow.StructType
	name string
}

// NewUnsupported returns the type with a name such as "Int128".
func NewUnsupported(name string) *Unsupported { return &Unsupported{arrow.StructOf(), name} }

// Name implements arrow.DataType.
func (t *Unsupported) Name() string { return t.name }

func (t *Unsupported) String() string { return t.name }
