package parquetio

import (
	"cmp"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/dirs"
	"fletch/format/internal/missingfield"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/plan/where"
)

// seenNames collects the columns that the files of a split have. Partial accepts a file that lacks one, so it would hide a wrong name.
type seenNames struct {
	wanted  []arrow.Field // of the records, and of conditions
	own     int           // how many of them the records have
	fields  *missingfield.Fields
	records bool // there was a file with rows
}

func newNames(records *arrow.Schema, conditions where.Tree) *seenNames {
	wanted := records.Fields()
	for _, c := range conditions.Leaves() {
		for _, column := range columnsOf(c) {
			if !slices.ContainsFunc(wanted, func(f arrow.Field) bool { return convert.NameMatches(f.Name, column) }) {
				wanted = append(wanted, arrow.Field{Name: column, Type: arrow.Null, Nullable: true})
			}
		}
	}
	return &seenNames{wanted: wanted, own: records.NumFields(), fields: missingfield.New(arrow.Field{Type: arrow.StructOf(wanted...)})}
}

// add notes the columns of a file with rows.
func (n *seenNames) add(path string, root *parquet.Node, t *table) {
	n.records = true
	n.fields.Add(namesIn(root, t.fields))
	for i, f := range n.wanted {
		found := dirs.Has(path, f.Name)
		if !found && i >= n.own { // Add does not follow paths
			_, found = lookUp(root, f.Name)
		}
		if found {
			n.fields.Supply(i)
		}
	}
}

// namesIn returns a struct with the names of a group's children. It has those within a child if one of the fields is read from it.
func namesIn(group *parquet.Node, fields []*field) arrow.DataType {
	inner := map[*parquet.Node]arrow.DataType{}
	for _, f := range fields {
		child := childOf(group, f.Name)
		for f.kind != ofStruct && f.kind != ofVariant && len(f.inner) > 0 {
			f = f.inner[0]
		}
		if f.kind == ofStruct {
			inner[child] = namesIn(f.node, f.inner)
		}
	}
	children := make([]arrow.Field, len(group.Children))
	for i, n := range group.Children {
		children[i] = arrow.Field{Name: n.Name, Type: cmp.Or[arrow.DataType](inner[n], arrow.Null)}
	}
	return arrow.StructOf(children...)
}
