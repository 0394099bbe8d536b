package iceberg

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"fletch/format/internal/table"
	"fletch/format/internal/tablesink"
)

func TestMetricsModes(t *testing.T) {
	columns := []object{column(2, "s", object{"type": "struct", "fields": []object{column(3, "x", "string")}})}
	for id := 4; id < 4+defaultInferred; id++ {
		columns = append(columns, column(id, fmt.Sprint("c", id), "string"))
	}
	l := newLake(t.TempDir(), columns...)
	l.meta["format-version"], l.meta["default-sort-order-id"] = 2, 1
	l.meta["sort-orders"] = []object{
		{"order-id": 1, "fields": []object{by("identity", 5), by("bucket[2]", 4)}},
		{"order-id": 2, "fields": []object{by("identity", 4)}},
	}
	names := map[tablesink.Detail]string{tablesink.NoBounds: "counts", tablesink.FullBounds: "full"}
	// The modes are those of the first, the sorted, the 100th, the 101st and a nested column.
	for properties, want := range map[string]string{
		"":                                       "64 64 64 counts counts",
		"default=truncate(0) column.c4=all":      "64 64 64 counts counts",
		"default=Full":                           "full full full full full",
		"default=truncate(8) column.c5=none":     "8 none 8 8 8",
		"default=none column.s.x=full":           "none 64 none none full",
		"default=counts column.id=truncate(200)": "counts 64 counts 200 counts",
		"max-inferred-column-defaults=1":         "64 64 none none none",
		"max-inferred-column-defaults=500":       "64 64 64 64 64",
	} {
		h := &head{scan: newScan(must(selection{}.view([]byte(l.text()), "")), new(table.Scan))}
		h.settings.Properties = map[string]string{}
		for property := range strings.FieldsSeq(properties) {
			name, value, _ := strings.Cut(property, "=")
			h.settings.Properties["write.metadata.metrics."+name] = value
		}
		var got []string
		for _, id := range []string{"4", "5", "103", "1", "3"} {
			if detail, ok := must(h.Define(tablesink.Append)).Described[id]; ok {
				got = append(got, cmp.Or(names[detail], fmt.Sprint(detail)))
			} else {
				got = append(got, "none")
			}
		}
		expect(t, properties+": "+strings.Join(got, " "), properties+": "+want)
	}
}

// The mode may become full while a job runs.
func TestFullMetricsHaveNoShortenedBounds(t *testing.T) {
	short := tablesink.Statistics{Min: []byte("a"), Max: []byte("b")}
	if hasBounds(&table.Field{Kind: table.String}, short, tablesink.FullBounds) {
		t.Error("Spark would take the bounds for values")
	}
}
