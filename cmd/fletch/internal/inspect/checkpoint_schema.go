package inspect

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/decimal"
	"fletch/internal/driver/commit/checkpoint"
	"fletch/internal/driver/probe"
)

func checkpointFields(columns []checkpoint.Column) (fields []arrow.Field, _ error) {
	for _, c := range columns {
		t, err := checkpointType(c)
		if err != nil {
			return nil, err
		}
		fields = append(fields, arrow.Field{Name: c.Name, Type: t, Nullable: c.Nullable})
	}
	return fields, nil
}

func checkpointType(c checkpoint.Column) (arrow.DataType, error) {
	inner, err := checkpointFields(c.Inner)
	switch {
	case err != nil:
		return nil, err
	case c.Type == "struct":
		return arrow.StructOf(inner...), nil
	case c.Type == "list" && len(inner) == 1:
		return arrow.ListOfField(inner[0]), nil
	case c.Type == "fixed_size_list" && len(inner) == 1 && c.Len > 0:
		return arrow.FixedSizeListOfField(c.Len, inner[0]), nil
	case c.Type == arrow.FixedWidthTypes.Timestamp_s.String(): // the seconds of a time
		return arrow.FixedWidthTypes.Timestamp_s, nil
	}
	for name, t := range leaves {
		if name != probe.Time && t.String() == c.Type {
			return t, nil
		}
	}
	for places := range int32(decimal.MaxDigits + 1) {
		if t := (&arrow.Decimal128Type{Precision: decimal.MaxDigits, Scale: places}); t.String() == c.Type {
			return t, nil
		}
	}
	return nil, fmt.Errorf("its column %.100q has the unknown type %.100q: use the version of Fletch that has written it", c.Name, c.Type)
}
