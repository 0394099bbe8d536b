package parquet

import (
	"bytes"
	"fmt"
	"slices"
)

const (
	arrowSchemaKey   = "ARROW:schema"
	hiveProlepticKey = "writer.date.proleptic"
	sparkVersionKey  = "org.apache.spark.version"
)

type pair struct{ key, value string }

// pairsOf returns the key-value pairs for the footer of a new file. arrowSchema may be empty.
func pairsOf(columns []*Node, arrowSchema string) (pairs []pair) {
	if arrowSchema != "" {
		pairs = append(pairs, pair{arrowSchemaKey, arrowSchema})
	}
	dated := func(n *Node) bool { return n.Logical.Kind == Date || n.Logical.Kind == Timestamp }
	if slices.ContainsFunc(columns, dated) {
		// Spark 3 and Hive refuse or shift early dates unless the file says that its calendar is Gregorian. The only
		// way to tell Spark is to name a version of it that writes all types in that calendar.
		pairs = append(pairs, pair{sparkVersionKey, "3.1.0"}, pair{hiveProlepticKey, "true"})
	}
	return pairs
}

// metadata is what the key-value pairs of a footer say about the meaning of its columns.
type metadata struct {
	arrowSchema bool
	hiveHybrid  bool // Hive wrote the dates in the hybrid calendar

	sparkSchema             []byte // as JSON
	sparkVersion, sparkZone string
	sparkLegacy             bool // dates, and timestamps other than INT96
	sparkLegacyInt96        bool
}

func (d *decoder) keyValue(m *metadata) {
	var key, value []byte
	d.structure(func(id int) {
		switch id {
		case 1:
			key = d.binary()
		case 2:
			value = d.binary()
		}
	})
	switch string(key) {
	case arrowSchemaKey:
		m.arrowSchema = true
	case hiveProlepticKey:
		m.hiveHybrid = string(value) == "false"
	case "org.apache.spark.sql.parquet.row.metadata":
		m.sparkSchema = value
	case sparkVersionKey:
		m.sparkVersion = string(value)
	case "org.apache.spark.timeZone":
		m.sparkZone = string(value)
	case "org.apache.spark.legacyDateTime":
		m.sparkLegacy = true
	case "org.apache.spark.legacyINT96":
		m.sparkLegacyInt96 = true
	}
}

// apply completes the schema of a footer.
func (m *metadata) apply(f *Footer) {
	f.ArrowSchema = m.arrowSchema && writerOf(f.CreatedBy).name != "Fletch" // whose schema adds only the sizes of lists
	var (
		legacy      = m.sparkLegacy || m.sparkBefore(f, 3, 0)
		legacyInt96 = m.sparkLegacyInt96 || m.sparkBefore(f, 3, 1)
		variants    = bytes.Contains(m.sparkSchema, []byte(`:"variant"`)) // Spark 4.0 does not annotate them
		calendar    = &HybridCalendar{zoneName: m.sparkZone}
	)
	var visit func(*Node)
	visit = func(n *Node) {
		switch l := n.Logical; {
		case n.IsGroup():
			if variants && l.Kind == Plain && len(n.Children) == 2 && n.hasBytes("metadata") && n.hasBytes("value") {
				n.Logical.Kind = Variant
			}
		case n.Type == Int96 && legacyInt96,
			n.Type == Int32 && l.Kind == Date && (legacy || m.hiveHybrid),
			n.Type == Int64 && l.Kind == Timestamp && legacy && l.UTC && l.Nanos > 1: // Spark never rebases the others
			n.Calendar = calendar
		}
		for _, child := range n.Children {
			visit(child)
		}
	}
	for _, n := range f.Root.Children {
		visit(n)
	}
}

// sparkBefore reports whether an earlier version of Spark wrote the file. Before 2.4.6, Spark stored its schema, but not its version.
func (m *metadata) sparkBefore(f *Footer, major, minor int) bool {
	version := make([]int, 2)
	if _, err := fmt.Sscanf(m.sparkVersion, "%d.%d", &version[0], &version[1]); err != nil {
		return m.sparkSchema != nil && writerOf(f.CreatedBy).before("parquet-mr", 1, 11)
	}
	return slices.Compare(version, []int{major, minor}) < 0
}

// hasBytes reports whether a group has a column of that name with plain bytes.
func (n *Node) hasBytes(name string) bool {
	return slices.ContainsFunc(n.Children, func(c *Node) bool { return c.Name == name && c.Type == ByteArray && c.Logical.Kind == Plain })
}
