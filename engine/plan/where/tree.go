package where

import (
	"bytes"
	"fmt"
	"slices"
)

// The comparisons that Parse expresses by others. They are in no Condition, so masters need not know them.
const (
	between = "between"
	prefix  = "prefix"
)

// Column is a value for Parse that stands for another column of the row.
type Column string

// Tree is a Condition, a comparison of two columns, or a combination of trees.
type Tree struct {
	Condition        // zero if there are Parts; without Values if there is an Other
	Other     Column // with which the column is compared
	Prefix    bool   // the condition is a bound of the strings that have a prefix
	Parts     []Tree
	Any       bool // one of the parts has to match; otherwise all
}

// Parse is New with the further comparisons "between" and "prefix", and with values of the type Column.
func Parse(column, comparison string, values []any) (t Tree, err error) {
	isColumn := func(v any) bool { _, is := v.(Column); return is }
	switch {
	case comparison == between && len(values) != 2:
		return t, fmt.Errorf("the condition on column %q has %d values: between takes the least and the greatest one", column, len(values))
	case comparison == between:
		t.Parts = make([]Tree, 2)
		if t.Parts[0], err = Parse(column, string(GreaterEqual), values[:1]); err == nil {
			t.Parts[1], err = Parse(column, string(LessEqual), values[1:])
		}
	case !slices.ContainsFunc(values, isColumn) && comparison == prefix:
		return prefixes(column, values)
	case !slices.ContainsFunc(values, isColumn):
		t.Condition, err = New(column, comparison, values)
	case len(values) > 1 || comparison == prefix || values[0] == Column(""):
		return t, fmt.Errorf("the condition on column %q can compare it with one named column, by = != < <= > >=, or with two by between", column)
	default:
		t.Condition, err = New(column, comparison, []any{0})
		t.Values, t.Other = nil, values[0].(Column)
	}
	return t, err
}

// prefixes returns a range of strings for each prefix.
func prefixes(column string, values []any) (Tree, error) {
	t := Tree{Any: len(values) > 1}
	if len(values) == 0 {
		return t, fmt.Errorf("the condition on column %q has no values: prefix takes one or more strings", column)
	}
	for _, v := range values {
		from, ok := valueOf(v)
		if !ok || from.Kind != Text {
			return t, fmt.Errorf("the condition on column %q has the prefix %v of type %T: use a string or a []byte", column, v, v)
		}
		bounds := []Tree{{Condition: Condition{column, GreaterEqual, []Value{from}}, Prefix: true}}
		to := bytes.Clone(from.Text)
		for len(to) > 0 && to[len(to)-1] == 0xff {
			to = to[:len(to)-1]
		}
		if len(to) > 0 {
			to[len(to)-1]++
			bounds = append(bounds, Tree{Condition: Condition{column, Less, []Value{{Kind: Text, Text: to}}}, Prefix: true})
		}
		t.Parts = append(t.Parts, Tree{Parts: bounds})
	}
	return t, nil
}

// Leaves returns the trees without parts that a tree consists of.
func (t Tree) Leaves() (leaves []Tree) {
	if t.Is != "" {
		return []Tree{t}
	}
	for _, part := range t.Parts {
		leaves = append(leaves, part.Leaves()...)
	}
	return leaves
}

// Signature returns a text that differs for different conditions.
func (t Tree) Signature() string {
	parts := make([]string, len(t.Parts))
	for i := range parts {
		parts[i] = t.Parts[i].Signature()
	}
	return fmt.Sprintf("%s %q %t %v", t.Encode(), t.Other, t.Any, parts)
}
