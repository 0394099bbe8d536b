package tablecheck_test

import (
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/where"
)

// TestIcebergDirectories refuses only the conditions that Iceberg's spelling of values would make wrong.
func TestIcebergDirectories(t *testing.T) {
	root := files{
		version(0): metadata(3), "metadata/" + uuid + "-m0.avro": "x",
		"data/town=Ulm/a.parquet": "a", "data/town=New+York/b.parquet": "b", "data/town=null/c.parquet": "c",
	}.onDisk(t)
	for _, test := range []struct {
		is     string
		values []any
		want   outcome
	}{
		{"=", []any{"Ulm"}, reads(1)},
		{"=", []any{"Ulm", "New York"}, refused(`"town=New+York"`)},
		{"=", []any{nil}, refused(`"town=null"`)},
		{"!=", []any{"Ulm"}, refused(`"town=null"`)},
	} {
		c, err := where.New("town", test.is, test.values)
		must(t, err)
		n, err := find(t, "parquetio.Read", plan.Input{Patterns: []string{root}, Cut: plan.CutBlocks, Where: []where.Condition{c}})
		test.want.check(t, "Iceberg", n, err)
	}
}
