package delta

import (
	"fmt"
	"regexp"

	"fletch/format/internal/table"
)

var (
	kinds = map[string]table.Kind{
		"void": table.Null, "boolean": table.Bool, "byte": table.Int8, "short": table.Int16, "integer": table.Int32, "long": table.Int64,
		"float": table.Float32, "double": table.Float64, "date": table.Date, "timestamp": table.Timestamp, "timestamp_ntz": table.Timestamp,
		"string": table.String, "binary": table.Binary, "variant": table.Variant,
	}
	decimalType = regexp.MustCompile(`^decimal(?:\( *(\d\d?) *, *(\d\d?) *\))?$`)
	charType    = regexp.MustCompile(`^(?:var)?char\(\d+\)$`)
)

// primitive returns a field that has only the type with a name.
func primitive(name string) *table.Field {
	f := &table.Field{Type: name}
	if kind, ok := kinds[name]; ok {
		f.Kind = kind
	} else if m := decimalType.FindStringSubmatch(name); m != nil {
		f.Kind, f.Precision, f.Scale = table.Decimal, int32(numberOr(m[1], 10)), int32(numberOr(m[2], 0))
	} else if charType.MatchString(name) {
		f.Kind = table.String
	} else {
		f.Unsupported = fmt.Sprintf("has the unsupported type %.100s", name)
	}
	return f
}
