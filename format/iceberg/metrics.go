package iceberg

import (
	"bytes"
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"

	"fletch/format/internal/table"
	"fletch/format/internal/tablesink"
)

const (
	metricsProperty = "write.metadata.metrics."
	// defaultInferred is how many columns get bounds if the table says nothing.
	defaultInferred = 100
	// noMetrics is the mode none.
	noMetrics tablesink.Detail = -1
)

// described returns tablesink.Definition.Described, by the table's metrics modes.
func (h *head) described(d *tablesink.Definition) map[string]tablesink.Detail {
	properties := h.settings.Properties
	limit, err := strconv.Atoi(properties[metricsProperty+"max-inferred-column-defaults"])
	first, rest := tablesink.ShortBounds, noMetrics
	if mode, ok := parseMode(properties[metricsProperty+"default"]); ok {
		limit, first = math.MaxInt, mode
	} else if err != nil || limit < 0 {
		limit, rest = defaultInferred, tablesink.NoBounds
	}
	places, sorted, details := map[*table.Field]int{}, h.sortColumns(), map[string]tablesink.Detail{}
	number(d.Fields, places)
	for _, c := range d.Columns() {
		detail := rest
		if places[c.Field] < limit {
			detail = first
		}
		if mode, ok := parseMode(properties[metricsProperty+"column."+c.Path]); ok {
			detail = mode
		} else if detail <= tablesink.NoBounds && slices.Contains(sorted, c.ID) {
			detail = tablesink.ShortBounds
		}
		if detail != noMetrics {
			details[c.Key] = detail
		}
	}
	return details
}

// parseMode returns false for a missing or invalid mode, which Iceberg for Java ignores too.
func parseMode(text string) (tablesink.Detail, bool) {
	var length int32
	switch text = strings.ToLower(strings.TrimSpace(text)); {
	case text == "none":
		return noMetrics, true
	case text == "counts":
		return tablesink.NoBounds, true
	case text == "full":
		return tablesink.FullBounds, true
	case matches(text, "truncate(%d)", &length):
		return tablesink.Detail(length), length > 0
	}
	return 0, false
}

// number gives columns their places for the limit of inferred modes: those of a struct come before the nested ones.
func number(fields []*table.Field, places map[*table.Field]int) {
	for _, f := range fields {
		if f.Kind < table.Struct {
			places[f] = len(places)
		}
	}
	for _, f := range fields {
		if f.Kind == table.Struct {
			number(f.Fields, places)
		}
	}
}

// sortColumns returns the IDs of the columns by whose values the table is sorted. An invalid order has none.
func (m *metadata) sortColumns() (ids []int32) {
	var orders array[struct {
		ID     json.RawMessage `json:"order-id"`
		Fields array[struct {
			Source    int32 `json:"source-id"`
			Transform string
		}]
	}]
	if parsePart(m.SortOrders, &orders) != nil {
		return nil
	}
	for _, order := range orders {
		for _, f := range order.Fields {
			if bytes.Equal(order.ID, m.SortOrderID) && !strings.HasPrefix(f.Transform, "bucket") {
				ids = append(ids, f.Source)
			}
		}
	}
	return ids
}

// describe returns a new file with its metrics. The table's modes may have changed since the file was written.
func (s *successor) describe(f tablesink.File, columns []tablesink.Column) storedFile {
	out := storedFile{Location: s.commit.DataDir + "/" + f.Name, Format: "PARQUET", Rows: f.Rows, Size: f.Size}
	for _, c := range columns {
		stats, known := f.Columns[c.Key]
		detail, wanted := s.definition.Described[c.Key]
		if !known || !wanted {
			continue
		}
		out.Values.add(c.ID, f.Rows)
		out.Nulls.add(c.ID, stats.Nulls)
		if stats.NaNs != nil {
			out.NaNs.add(c.ID, *stats.NaNs)
		}
		if hasBounds(c.Field, stats, detail) {
			out.Lower.add(c.ID, serialized(c.Field, stats.Min))
			out.Upper.add(c.ID, serialized(c.Field, stats.Max))
		}
	}
	return out
}

// hasBounds reports whether there are bounds that a mode allows, and on whose order all readers agree.
func hasBounds(f *table.Field, s tablesink.Statistics, detail tablesink.Detail) bool {
	shortened := (f.Kind == table.String || f.Kind == table.Binary) && !s.Whole
	if detail == tablesink.NoBounds || detail == tablesink.FullBounds && shortened {
		return false
	}
	lower, _ := promoteBounds(f, s.Min, s.Max)
	return lower != nil
}

// metricsBytes estimates the size of a new file's metrics in a manifest.
func (f *storedFile) metricsBytes() int {
	const columnBytes = 24 // for counts, IDs and lengths
	size := columnBytes * len(f.Values)
	for i := range f.Lower {
		size += len(f.Lower[i].Value) + len(f.Upper[i].Value)
	}
	return size
}
