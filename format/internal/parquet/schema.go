package parquet

import "fmt"

// Type is how a column stores its values.
type Type int32

// The physical types.
const (
	Boolean Type = iota
	Int32
	Int64
	Int96 // a time: nanoseconds of a day, and the number of the day
	Float
	Double
	ByteArray
	FixedLenByteArray
)

func (t Type) String() string {
	names := [...]string{"BOOLEAN", "INT32", "INT64", "INT96", "FLOAT", "DOUBLE", "BYTE_ARRAY", "FIXED_LEN_BYTE_ARRAY"}
	if t < 0 || int(t) >= len(names) {
		return fmt.Sprintf("TYPE %d", int32(t))
	}
	return names[t]
}

// Repetition says how often a field occurs in its group.
type Repetition int32

// The repetitions.
const (
	Required Repetition = iota
	Optional
	Repeated
)

// LogicalKind is the kind of a column's logical type.
type LogicalKind uint8

// The kinds of logical types. Plain means that there is none. Unknown is one that this package does not know.
const (
	Plain LogicalKind = iota
	String
	Map
	List
	Enum
	Decimal
	Date
	Time
	Timestamp
	Integer
	Null
	JSON
	BSON
	UUID
	Float16
	Interval
	Variant
	Unknown
)

// Logical is a logical type with its parameters.
type Logical struct {
	Kind             LogicalKind
	Scale, Precision int32 // of a Decimal
	Nanos            int64 // of a Time or a Timestamp: the length of its unit
	UTC              bool  // of a Time or a Timestamp: not a local time
	Bits             int8  // of an Integer
	Signed           bool
}

// Node is a field of the schema.
type Node struct {
	Name       string
	Repetition Repetition
	Logical    Logical
	Children   []*Node // of a group
	// Of a column:
	Type   Type
	Length int32 // of a FixedLenByteArray; also of a list that is written from a Go array
	Column int   // its number; -1 for a group
	// Calendar is set if the column's dates or timestamps are stored in the hybrid calendar.
	Calendar *HybridCalendar
	// MaxDef is how many fields on the way to this one, which is included, are optional or repeated. MaxRep counts the repeated ones.
	MaxDef, MaxRep uint8
	// ID is the field ID, by which a table finds its columns.
	ID    int32
	HasID bool

	// These are set only in a schema that a table has put in the place of the file's:
	Declared *Node     // has the type that the table gives the field, which may be wider than the stored one
	Constant *Constant // of a column that the file lacks; its Column is beyond those of the file
}

// Constant describes a column that has the same entry wherever the group around it is present.
type Constant struct {
	Value []byte // encoded as in Statistics; nil if it is null
	Def   uint8  // the definition level of that entry
	// Within is the innermost stored group around the column, and Host a stored column in it, whose levels say where the group is present. Host is
	// nil if it is present once in each row.
	Within, Host *Node
}

// Width returns the bytes of a decoded value. It is zero for a ByteArray.
func (n *Node) Width() int {
	switch n.Type {
	case Boolean:
		return 1
	case Int32, Float:
		return 4
	case Int64, Double:
		return 8
	case Int96:
		return 12
	case FixedLenByteArray:
		return int(n.Length)
	default:
		return 0
	}
}

// Once returns a repeated node as the element of a list.
func (n *Node) Once() *Node {
	once := *n
	once.Repetition = Required
	return &once
}

// IsGroup reports whether the node is a group rather than a column.
func (n *Node) IsGroup() bool { return n.Column < 0 }

// String returns the type as in the text form of a schema.
func (n *Node) String() string {
	if n.IsGroup() {
		switch n.Logical.Kind {
		case List:
			return "LIST"
		case Map:
			return "MAP"
		case Variant:
			return "VARIANT"
		}
		return "group"
	}
	text := n.Type.String()
	if n.Type == FixedLenByteArray {
		text += fmt.Sprintf("(%d)", n.Length)
	}
	if l := n.Logical.String(); l != "" {
		text += " " + l
	}
	return text
}

func (l Logical) String() string {
	names := map[LogicalKind]string{
		String: "STRING", Enum: "ENUM", Date: "DATE", Null: "NULL", JSON: "JSON", BSON: "BSON", UUID: "UUID", Float16: "FLOAT16",
		Interval: "INTERVAL", Unknown: "of an unknown kind",
	}
	units := map[int64]string{1e6: "MILLIS", 1e3: "MICROS", 1: "NANOS"}
	switch l.Kind {
	case Decimal:
		return fmt.Sprintf("DECIMAL(%d,%d)", l.Precision, l.Scale)
	case Time:
		return "TIME(" + units[l.Nanos] + ")"
	case Timestamp:
		return "TIMESTAMP(" + units[l.Nanos] + ")"
	case Integer:
		sign := "U"
		if l.Signed {
			sign = ""
		}
		return fmt.Sprintf("%sINT(%d)", sign, l.Bits)
	}
	return names[l.Kind]
}

// IsElement distinguishes legacy lists, whose elements are the repeated field itself, from those that have a group around each element. It
// follows the backward-compatibility rules of the Parquet specification.
func IsElement(list, repeated *Node) bool {
	return !repeated.IsGroup() || len(repeated.Children) != 1 || repeated.Children[0].Repetition == Repeated ||
		repeated.Name == "array" || repeated.Name == list.Name+"_tuple"
}
