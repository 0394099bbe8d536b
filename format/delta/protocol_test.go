package delta

import (
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
)

func TestMappingWithoutItsFeature(t *testing.T) {
	m := &metadata{ID: "t", SchemaString: structType(column("a", "long", physical("x", 1))), Configuration: map[string]*string{"delta.columnMapping.mode": new("name")}}
	m.Format.Provider = "parquet"
	_, err := newSchema(header{&protocol{MinReaderVersion: 3}, m})
	faulttest.Want(t, err, fault.Permanent, "lacks the feature columnMapping")
}
