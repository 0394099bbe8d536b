package tablesink

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"fletch/format/internal/cast"
	"fletch/format/internal/parquet"
	"fletch/format/internal/table"
	"fletch/format/internal/tablescan"
)

// Definition is what the data files of a table must look like.
type Definition struct {
	// Fields are written under their first stored name, or else under their own.
	Fields []*table.Field `json:"fields"`
	// IDs says that the files have field IDs, except for negative ones.
	IDs        bool        `json:"ids,omitzero"`
	Partitions []Partition `json:"partitions,omitzero"`
	// Described has the Key of each column that gets Statistics.
	Described map[string]Detail `json:"described,omitzero"`

	DataDir     string `json:"data_dir"`
	MetadataDir string `json:"metadata_dir,omitzero"`
	// InlineState says that the table can store State.Inline.
	InlineState bool `json:"-"`
}

// Partition is a field by which a table is partitioned.
type Partition struct {
	Source    int32  `json:"source"`    // the ID of a field
	Transform string `json:"transform"` // as Iceberg spells it
}

// The transforms that this package knows.
const (
	Identity = "identity"
	Void     = "void" // it makes every value null
)

// Key identifies a field in all versions of the table, given the key of the field around it.
func (d *Definition) Key(outer string, f *table.Field) string {
	if d.IDs && f.ID >= 0 {
		return fmt.Sprint(f.ID)
	}
	return outer + "\t" + storedName(f)
}

func storedName(f *table.Field) string {
	if len(f.Stored) > 0 {
		return f.Stored[0]
	}
	return f.Name
}

// Column is a field that is in no list or map.
type Column struct {
	*table.Field
	Path string // the names, with dots
	Key  string
}

// Columns returns those that are no structs.
func (d *Definition) Columns() []Column { return d.columns(d.Fields, "", "") }

func (d *Definition) columns(fields []*table.Field, prefix, outer string) (all []Column) {
	for _, f := range fields {
		if c := (Column{f, prefix + f.Name, d.Key(outer, f)}); f.Kind == table.Struct {
			all = append(all, d.columns(f.Fields, c.Path+".", c.Key)...)
		} else if f.Kind < table.Struct {
			all = append(all, c)
		}
	}
	return all
}

// Source returns the column of a partition. It has the kind Null if it was dropped.
func (d *Definition) Source(p Partition) Column {
	for _, c := range d.Columns() {
		if c.ID == p.Source {
			return c
		}
	}
	return Column{Field: new(table.Field)}
}

// by returns partitions as sink.By takes them.
func (d *Definition) by(partitions []Partition) (texts []string) {
	for _, p := range partitions {
		switch name, n, has := strings.Cut(strings.TrimSuffix(p.Transform, "]"), "["); {
		case name == Identity:
			texts = append(texts, d.Source(p).Path)
		case has:
			texts = append(texts, fmt.Sprintf("%s(%s, %s)", name, n, d.Source(p).Path))
		case name != Void:
			texts = append(texts, fmt.Sprintf("%s(%s)", name, d.Source(p).Path))
		}
	}
	return texts
}

var transformCall = regexp.MustCompile(`^(\w+)\( *(?:(\d+) *, *)?(.+?) *\)$`)

// parse is the reverse of by.
func (d *Definition) parse(by []string) (partitions []Partition, _ error) {
	columns := d.Columns()
	for _, text := range by {
		p, path := Partition{Transform: Identity}, text
		if m := transformCall.FindStringSubmatch(text); m != nil {
			p.Transform, path = strings.TrimSuffix(strings.ToLower(m[1])+"["+m[2]+"]", "[]"), m[3]
		}
		i := slices.IndexFunc(columns, func(c Column) bool { return strings.EqualFold(c.Path, path) })
		if i < 0 {
			return nil, table.Errorf("sink.By(%q): there is no column %q of a primitive type; the columns are %.500s", text, path, namesOf(d.Fields))
		}
		if p.Source = columns[i].ID; slices.Contains(partitions, p) {
			return nil, table.Errorf("sink.By has %q twice", text)
		}
		partitions = append(partitions, p)
	}
	return partitions, nil
}

// takes returns a Conflict unless files that were written for an earlier definition are still valid.
func (d *Definition) takes(old *Definition) error {
	same := func(p, q Partition) bool { return p.Transform == q.Transform && d.Source(p).Key == old.Source(q).Key }
	if !slices.EqualFunc(d.Partitions, old.Partitions, same) {
		return Conflict("the table's partitioning has changed while the job ran")
	}
	if d.IDs != old.IDs || !d.extends(d.Fields, old.Fields) {
		return Conflict("the table's columns have changed while the job ran")
	}
	return nil
}

// extends reports whether fields were only renamed, reordered, made optional, or added as optional ones.
func (d *Definition) extends(fields, old []*table.Field) bool {
	kept := 0
	for _, f := range fields {
		was := &table.Field{Type: f.Type, MaxChars: f.MaxChars, Fields: f.Fields}
		if i := slices.IndexFunc(old, func(o *table.Field) bool { return d.Key("", o) == d.Key("", f) }); i >= 0 {
			if was, kept = old[i], kept+1; !slices.Equal(f.Stored, was.Stored) {
				return false
			}
		}
		if f.Type != was.Type || f.MaxChars != was.MaxChars || f.Required && !was.Required || f.HasDefault && !was.HasDefault || !d.extends(f.Fields, was.Fields) {
			return false
		}
	}
	return kept == len(old)
}

// definitionOf returns the definition of a new table for some records.
func definitionOf(e *tablescan.Encoding, by []string) (_ *Definition, err error) {
	d, id := &Definition{Fields: fieldOf(e, e.Root).Fields}, int32(0)
	table.Walk(d.Fields, func(f *table.Field) { id++; f.ID = id })
	table.Walk([]*table.Field{{Fields: d.Fields}}, func(outer *table.Field) {
		for i, f := range outer.Fields {
			if slices.ContainsFunc(outer.Fields[:i], func(other *table.Field) bool { return strings.EqualFold(other.Name, f.Name) }) {
				err = table.Errorf("the name %q differs from another only in case, which most engines ignore: rename it with a tag", f.Name)
			}
		}
	})
	if err != nil {
		return nil, err
	}
	d.Partitions, err = d.parse(by)
	return d, cmp.Or(err, table.CheckFields(d.Fields, 1))
}

// kindsOfGoTypes has a wider kind for each unsigned type, because tables have none.
var kindsOfGoTypes = map[string]table.Kind{
	"bool": table.Bool, "int8": table.Int8, "int16": table.Int16, "int32": table.Int32, "int64": table.Int64, "uint8": table.Int16,
	"uint16": table.Int32, "uint32": table.Int64, "uint64": table.Int64, "float32": table.Float32, "float64": table.Float64,
	"string": table.String, "[]byte": table.Binary, "engine.Date": table.Date, "time.Time": table.Timestamp, "time.Duration": table.Int64,
}

func fieldOf(e *tablescan.Encoding, n *parquet.Node) *table.Field {
	f := &table.Field{Name: n.Name, Required: n.Repetition == parquet.Required}
	var inner []*parquet.Node
	switch {
	case n.IsGroup():
		f.Kind, inner = partsOf(n)
	case n.Logical.Kind == parquet.Decimal:
		f.Kind, f.Precision, f.Scale = table.Decimal, n.Logical.Precision, n.Logical.Scale
	case e.Types[n.Column].Kind == cast.Opaque:
		f.Kind, f.Length = table.Fixed, n.Length
	default:
		f.Kind = kindsOfGoTypes[e.Types[n.Column].Natural()]
	}
	for _, part := range inner {
		f.Fields = append(f.Fields, fieldOf(e, part))
	}
	return f
}

// partsOf returns the kind of a group, and the nodes for table.Field.Fields.
func partsOf(group *parquet.Node) (table.Kind, []*parquet.Node) {
	switch group.Logical.Kind {
	case parquet.List:
		return table.List, group.Children[0].Children
	case parquet.Map:
		return table.Map, group.Children[0].Children
	default:
		return table.Struct, group.Children
	}
}
