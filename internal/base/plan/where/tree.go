package where

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// The comparisons that Parse expresses by others. They are in no Condition, so masters need not know them.
const (
	between = "between"
	prefix  = "prefix"
)

// The comparisons that only a Tree has. A leaf has one string for Contains and Suffix, and a Func for If.
const (
	Contains Comparison = "contains"
	Suffix   Comparison = "suffix"
	If       Comparison = "if"
)

// Column is a value for Parse that stands for another column of the row.
type Column string

// Tree is a Condition, a comparison of two columns, or a combination of trees.
type Tree struct {
	Condition               // zero if there are Parts; without Values if there is an Other
	Other     Column        // with which the column is compared
	Prefix    bool          // the condition is a bound of the strings that have a prefix
	Func      reflect.Value // takes a value of the column, and returns a bool
	Given     []any         // the Values with their Go types
	Parts     []Tree
	Any       bool // one of the parts has to match; otherwise all
}

// Parse is New with the further comparisons "between", "prefix", "suffix", "contains" and "if", and with values of the type Column.
func Parse(column, comparison string, values []any) (t Tree, err error) {
	isColumn := func(v any) bool { _, is := v.(Column); return is }
	ofStrings := comparison == prefix || comparison == string(Suffix) || comparison == string(Contains)
	switch {
	case comparison == string(If):
		return function(column, values)
	case comparison == between && len(values) != 2:
		return t, fmt.Errorf("the condition on column %q has %d values: between takes the least and the greatest one", column, len(values))
	case comparison == between:
		t.Parts = make([]Tree, 2)
		if t.Parts[0], err = Parse(column, string(GreaterEqual), values[:1]); err == nil {
			t.Parts[1], err = Parse(column, string(LessEqual), values[1:])
		}
	case !slices.ContainsFunc(values, isColumn) && ofStrings:
		return substrings(column, comparison, values)
	case !slices.ContainsFunc(values, isColumn):
		t.Condition, err = New(column, comparison, values)
		t.Given = slices.Clone(values)
	case len(values) > 1 || ofStrings || values[0] == Column(""):
		return t, fmt.Errorf("the condition on column %q can compare it with one named column, by = != < <= > >=, or with two by between", column)
	default:
		t.Condition, err = New(column, comparison, []any{0})
		t.Values, t.Other = nil, values[0].(Column)
	}
	return t, err
}

func function(column string, values []any) (Tree, error) {
	if len(values) == 1 {
		f := reflect.ValueOf(values[0])
		if f.Kind() == reflect.Func && !f.IsNil() && f.Type().NumIn() == 1 && f.Type().NumOut() == 1 && f.Type().Out(0).Kind() == reflect.Bool {
			return Tree{Column: column, Is: If, Func: f}, nil
		}
	}
	return Tree{}, fmt.Errorf("the condition on column %q: if takes one function of the column's value, such as a func(string) bool", column)
}

// substrings returns an alternative for each string. That of a prefix is a range.
func substrings(column, comparison string, values []any) (Tree, error) {
	t := Tree{Any: len(values) > 1}
	if len(values) == 0 {
		return t, fmt.Errorf("the condition on column %q has no values: %s takes one or more strings", column, comparison)
	}
	for _, v := range values {
		from, ok := valueOf(v)
		if !ok || from.Kind != Text {
			return t, fmt.Errorf("the condition on column %q has the %s %v of type %T: use a string or a []byte", column, strings.Replace(comparison, "contains", "substring", 1), v, v)
		}
		if comparison != prefix {
			t.Parts = append(t.Parts, Tree{Condition: Condition{column, Comparison(comparison), []Value{from}}, Given: []any{v}})
			continue
		}
		bounds := []Tree{{Condition: Condition{column, GreaterEqual, []Value{from}}, Prefix: true, Given: []any{v}}}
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

// ReadsValues reports whether a leaf is no set of ranges, so that neither bounds nor a listing can decide it.
func (t Tree) ReadsValues() bool { return t.Is == Contains || t.Is == Suffix || t.Is == If }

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

// Signature returns a text that differs for different conditions. Of a function it has only the type.
func (t Tree) Signature() string {
	parts := make([]string, len(t.Parts))
	for i := range parts {
		parts[i] = t.Parts[i].Signature()
	}
	if t.Is == If {
		parts = append(parts, t.Func.Type().String())
	}
	return fmt.Sprintf("%s %q %t %v", t.Encode(), t.Other, t.Any, parts)
}
