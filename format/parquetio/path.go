package parquetio

import (
	"iter"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/jsontext"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/convert"
)

// cuts returns the ways to divide a path at a dot, with the longest first name first. Names may have dots themselves.
func cuts(path string) iter.Seq2[string, string] {
	return func(yield func(outer, inner string) bool) {
		for i := len(path) - 1; i >= 0; i-- {
			if path[i] == '.' && !yield(path[:i], path[i+1:]) {
				return
			}
		}
	}
}

// lookUp returns the node that a path such as "user.country" names in a group. A child that has the whole path as its name comes first. If
// there is no such node, it returns one that a beginning of the path names, or else the group.
func lookUp(group *parquet.Node, path string) (n *parquet.Node, found bool) {
	if n := childOf(group, path); n != nil {
		return n, true
	}
	nearest := group
	for outer, inner := range cuts(path) {
		n := childOf(group, outer)
		if n != nil && isStruct(n) {
			if n, found = lookUp(n, inner); found {
				return n, true
			}
		}
		if n != nil && nearest == group {
			nearest = n
		}
	}
	return nearest, false
}

// isStruct reports whether a node is a group with at most one value of each child in a row.
func isStruct(n *parquet.Node) bool {
	kind := n.Logical.Kind
	return n.IsGroup() && n.MaxRep == 0 && kind != parquet.List && kind != parquet.Map && kind != parquet.Variant
}

// hasField reports whether a path names a field that satisfies a predicate.
func hasField(fields []arrow.Field, path string, is func(arrow.Field) bool) bool {
	return slices.ContainsFunc(fields, func(f arrow.Field) bool {
		name := f.Name
		if inner, ok := jsontext.Boxed(f); ok {
			f = inner
		}
		if convert.NameMatches(name, path) && is(f) {
			return true
		}
		for outer, inner := range cuts(path) {
			if t, ok := f.Type.(*arrow.StructType); ok && convert.NameMatches(name, outer) && hasField(t.Fields(), inner, is) {
				return true
			}
		}
		return false
	})
}

// typeRead returns the type that some fields, or those within them, give the values of a column. It is NULL if none reads them.
func typeRead(fields []*field, n *parquet.Node) arrow.Type {
	for _, f := range fields {
		if f.node == n && f.kind == ofValues {
			return f.Type.ID()
		}
		if f.kind != ofStruct {
			continue
		}
		if inner := typeRead(f.inner, n); inner != arrow.NULL {
			return inner
		}
	}
	return arrow.NULL
}
