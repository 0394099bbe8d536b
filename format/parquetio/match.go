package parquetio

import (
	"errors"
	"fmt"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/cast"
	"fletch/format/internal/jsontext"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/convert"
)

// field is a column of the records, or a part of one, and the place in a file where its values are.
type field struct {
	arrow.Field
	path string        // the names of the enclosing fields and its own, with dots
	node *parquet.Node // nil: the file lacks the column, so there are no values
	kind kind
	// of is the column of the file that has the levels of the field, and its values if it is not nested. It is an index in table.columns.
	of    int
	inner []*field // the fields of a struct, or the elements of a list
	unfit string   // of ofNulls: why a row with a value is bad
}

// kind is how a field is built.
type kind uint8

const (
	ofValues kind = iota
	ofStruct
	ofList
	ofArray   // a list of fixed length
	ofBox     // an Optional of something that can itself be null; the file has one kind of null for both
	ofVariant // the JSON of a VARIANT; its inner field reads the group
	ofNothing
	ofNulls // the column has another type, so only its nulls fit
)

// table says which columns of a file the fields of the records need.
type table struct {
	fields  []*field
	columns []*leaf
	partial bool
	arrow   bool // see parquet.Footer.ArrowSchema
	needed  int  // the first so many columns are those of the fields; only conditions need the others

	failed []badRow // of the current window: see reader.rejectFailed
}

// leaf is a column of a file that is read.
type leaf struct {
	node  *parquet.Node
	path  string
	as    arrow.DataType  // what its values become; nil if only its levels are read
	codec cast.Conversion // of its values
	text  bool            // it is a field of the records themselves, and has their strings as they are
}

// match finds the columns of a schema in a file.
func match(schema *arrow.Schema, f *parquet.Footer, partial bool) (*table, error) {
	t := &table{partial: partial, arrow: f.ArrowSchema}
	for _, column := range schema.Fields() {
		found, err := t.find(f.Root, column, "")
		if err != nil {
			return nil, err
		}
		if t.fields = append(t.fields, found); found.kind == ofValues && column.Type.ID() == arrow.STRING {
			t.columns[found.of].text = t.columns[found.of].codec.Convert == nil
		}
	}
	if len(t.columns) == 0 && t.levelsOf(f.Root) < 0 { // the pages of a column tell how many rows there really are
		return nil, errors.New("the file has no columns")
	}
	t.needed = len(t.columns)
	return t, nil
}

// find matches a field of the records with the child of a group that has its name.
func (t *table) find(group *parquet.Node, f arrow.Field, outer string) (*field, error) {
	node := childOf(group, f.Name)
	path := outer + f.Name
	if node == nil {
		if t.partial && f.Nullable {
			return &field{Field: f, path: path, kind: ofNothing}, nil
		}
		return nil, missing(group, f, path, t.partial)
	}
	return t.match(node, f, path)
}

// childOf returns the child with a name, or the only one whose name differs just in case. If there is none, it tries
// convert.FallbackName.
func childOf(group *parquet.Node, name string) (found *parquet.Node) {
	alike := 0
	for _, n := range group.Children {
		if n.Name == name {
			return n
		}
		if strings.EqualFold(n.Name, name) {
			found = n
			alike++
		}
	}
	if plain, ok := convert.FallbackName(name); ok && alike == 0 {
		return childOf(group, plain)
	}
	if alike != 1 {
		return nil
	}
	return found
}

func missing(group *parquet.Node, f arrow.Field, path string, partial bool) error {
	advice := fmt.Sprintf("name it with the tag `fletch:\"...\"`, or with `fletch:\"-\"` leave the field %s out", f.Name)
	switch {
	case group.Declared != nil: // all files of a table have its columns
	case partial:
		advice = "make the field an Optional, or " + advice
	case f.Nullable:
		advice += "; if only some files have it, give Read the option parquetio.Partial()"
	default:
		advice += "; if only some files have it, give Read the option parquetio.Partial() and make the field an Optional"
	}
	return missingError{fmt.Errorf("there is no column %q (the columns are %s): %s", path, columnNames(group), advice)}
}

// missingError says that a field has no column. Unlike a column of another type, that is a mistake whatever the values are.
type missingError struct{ error }

// columnNames lists the first columns of a group for an error.
func columnNames(group *parquet.Node) string {
	const shown = 20
	var names []string
	for _, n := range group.Children {
		if len(names) == shown {
			names = append(names, "...")
			break
		}
		names = append(names, n.Name)
	}
	return strings.Join(names, ", ")
}

// match finds out how to build a field from a node. The values decide whether a node of another type fits: programs that infer types give a
// column without values an arbitrary one.
func (t *table) match(node *parquet.Node, f arrow.Field, path string) (*field, error) {
	if inner, ok := jsontext.Boxed(f); ok {
		out := &field{Field: f, path: path, node: node, kind: ofBox}
		return out, t.within(out, node, inner, path)
	}
	before := len(t.columns)
	out, err := t.matchType(&field{Field: f, path: path, node: node})
	if _, isMissing := errors.AsType[missingError](err); err == nil || isMissing {
		return out, err
	}
	t.columns = t.columns[:before]
	out = &field{Field: f, path: path, node: node, kind: ofNulls, of: t.levelsOf(node), unfit: err.Error()}
	if out.of < 0 {
		return nil, err
	}
	return out, nil
}

// matchType completes a field, unless the type of its node does not fit.
func (t *table) matchType(out *field) (*field, error) {
	node, f, path := out.node, out.Field, out.path
	if node.Repetition == parquet.Repeated { // a list without a group around it
		return t.list(out, node, node)
	}
	switch typ := f.Type.(type) {
	case *arrow.StructType:
		if !jsontext.IsTime(typ) {
			return t.structure(out, typ)
		}
	case *arrow.StringType:
		if node.IsGroup() && node.Logical.Kind == parquet.Variant {
			return t.variant(out)
		}
	case *arrow.ListType, *arrow.FixedSizeListType:
		if node.IsGroup() {
			return t.listGroup(out)
		}
		if _, ok := cast.ByteArray(f.Type); !ok {
			return nil, mismatch(out)
		}
	}
	if node.IsGroup() {
		return nil, mismatch(out)
	}
	codec, ok := conversionOf(node, f.Type, t.arrow)
	if jsontext.Marked(f, shredded) {
		codec, ok = variantsOf(node)
	}
	if !ok {
		return nil, mismatch(out)
	}
	out.of = len(t.columns)
	t.columns = append(t.columns, &leaf{node: node, path: path, as: f.Type, codec: codec})
	return out, nil
}

// within adds what a field holds.
func (t *table) within(out *field, node *parquet.Node, inner arrow.Field, path string) error {
	found, err := t.match(node, inner, path)
	if err != nil {
		return err
	}
	out.inner, out.of = []*field{found}, found.of
	return nil
}

func (t *table) structure(out *field, typ *arrow.StructType) (*field, error) {
	if !out.node.IsGroup() || out.node.Logical.Kind == parquet.List || out.node.Logical.Kind == parquet.Map {
		return nil, mismatch(out)
	}
	out.kind, out.of = ofStruct, -1
	for _, f := range typ.Fields() {
		found, err := t.find(out.node, f, out.path+".")
		if err != nil {
			return nil, err
		}
		out.inner = append(out.inner, found)
		if out.of < 0 && found.kind != ofNothing {
			out.of = found.of
		}
	}
	if out.of < 0 { // the struct may be there or not, although none of its fields is read
		out.of = t.levelsOf(out.node)
	}
	if out.of < 0 {
		return nil, fmt.Errorf("column %q has no columns in it", out.path)
	}
	return out, nil
}

// levelsOf adds a column that has the levels of a group.
func (t *table) levelsOf(node *parquet.Node) int {
	for node.IsGroup() {
		if len(node.Children) == 0 {
			return -1
		}
		node = node.Children[0]
	}
	t.columns = append(t.columns, &leaf{node: node, path: node.Name})
	return len(t.columns) - 1
}

// listGroup matches a list with a group: one that is marked as a list or a map, or that has nothing but a repeated field.
func (t *table) listGroup(out *field) (*field, error) {
	node := out.node
	if len(node.Children) != 1 || node.Children[0].Repetition != parquet.Repeated {
		return nil, mismatch(out)
	}
	repeated := node.Children[0]
	switch {
	case node.Logical.Kind == parquet.Map:
		return t.entries(out, repeated)
	case parquet.IsElement(node, repeated):
		return t.list(out, repeated, repeated)
	}
	return t.list(out, repeated, repeated.Children[0])
}

// list matches the elements of a list. element is repeated itself or its only child.
func (t *table) list(out *field, repeated, element *parquet.Node) (*field, error) {
	list, ok := out.Type.(arrow.ListLikeType)
	if !ok {
		return nil, mismatch(out)
	}
	if out.kind = ofList; out.Type.ID() == arrow.FIXED_SIZE_LIST {
		out.kind = ofArray
	}
	if element == repeated {
		element = repeated.Once()
	}
	out.node = levelsFrom(out.node, repeated)
	return out, t.within(out, element, list.ElemField(), out.path+".[]")
}

// levelsFrom returns the node of a list with the levels that it has around its elements.
func levelsFrom(list, repeated *parquet.Node) *parquet.Node {
	around := *list
	around.MaxDef, around.MaxRep = repeated.MaxDef-1, repeated.MaxRep-1
	return &around
}

// entries matches a map with a list of structs of two fields, whatever the two have as names.
func (t *table) entries(out *field, repeated *parquet.Node) (*field, error) {
	pair, isStruct := out.Type.(arrow.ListLikeType).Elem().(*arrow.StructType)
	if !isStruct || pair.NumFields() != 2 || !repeated.IsGroup() || len(repeated.Children) > 2 {
		return nil, mismatch(out)
	}
	named := repeated.Once()
	named.Children = nil
	for i, n := range repeated.Children {
		as := *n
		as.Name = pair.Field(i).Name
		named.Children = append(named.Children, &as)
	}
	named.Logical = parquet.Logical{}
	return t.list(out, repeated, named)
}

// mismatch says which types do not fit, and what does.
func mismatch(f *field) error {
	return fmt.Errorf("column %q is %v, which does not fit into %s without loss: %s",
		f.path, f.node, goType(f.Field), adviceFor(f.node))
}

// goType is cast.GoType for a field, which may be an Optional.
func goType(f arrow.Field) string {
	if inner, ok := jsontext.Boxed(f); ok {
		return "an Optional of " + goType(inner)
	}
	name := cast.GoType(f.Type)
	if f.Nullable && !strings.HasPrefix(name, "[]") {
		return "Optional[" + name + "]"
	}
	return name
}

func adviceFor(n *parquet.Node) string {
	switch kind := n.Logical.Kind; {
	case n.Repetition == parquet.Repeated, n.IsGroup() && kind == parquet.List:
		return "make the field a slice"
	case !n.IsGroup():
		return storedType(n).Advice()
	case kind == parquet.Map:
		return "make the field a map, or a slice of engine.KV"
	case kind == parquet.Variant:
		return "make the field an any, or a string for its JSON"
	}
	return "make the field a struct"
}
