// Package drift compares the columns of a stored part with those of a job's records. Unread finds what a compaction
// would lose. Compare and Sample find the changes for which an append is refused: the writers use them in their method
// CompareColumns, which package worker/attempt calls.
package drift

import (
	"slices"

	"fletch/internal/base/data/convert"
	"fletch/internal/base/files/columns"
)

// Column is a column of a file that has a schema.
type Column struct {
	Name string
	// Type is one of the constants below, or else in the format's own words. It says nothing about nulls, or about Fields.
	Type     string
	Nullable bool
	// Fields are those of a struct, those of a list's elements, or the key and the value of a map.
	Fields []Column
	// ByPosition says that any struct of two fields can read the key and the value.
	ByPosition bool
}

// The types that have fields.
const (
	Struct = "struct"
	Map    = "list of " + Struct // it may be stored as such a list
)

// These stand for several types each. A reader takes a mix of their widths, as a table's column does.
const (
	Integer = "integer"
	Float   = "float"
	String  = "string or bytes"
	Time    = "timestamp" // in any unit
	Null    = "null"      // it has no values, so it fits any type
)

// List returns the column of a list.
func List(name string, element Column) Column {
	element.Name, element.Type = name, "list of "+element.Type
	return element
}

func index(all []Column, name string) int {
	return slices.IndexFunc(all, func(c Column) bool { return c.Name == name })
}

// Unread returns the paths of the stored columns that none of the fields reads.
func Unread(stored, fields []Column) (paths []string) {
	for _, c := range stored {
		i := index(fields, c.Name)
		if i < 0 {
			i = slices.IndexFunc(fields, func(f Column) bool {
				return convert.NameMatches(f.Name, c.Name) && index(stored, f.Name) < 0
			})
		}
		if i < 0 {
			paths = append(paths, c.Name)
			continue
		}
		within := fields[i].Fields
		if c.ByPosition && len(c.Fields) == 2 && len(within) == 2 {
			within = slices.Clone(within)
			within[0].Name, within[1].Name = c.Fields[0].Name, c.Fields[1].Name
		}
		for _, inner := range Unread(c.Fields, within) {
			paths = append(paths, c.Name+"."+inner)
		}
	}
	return paths
}

// Compare says how the written columns differ from the stored ones, apart from their order.
func Compare(stored, written []Column) (c columns.Changes) {
	compare(&c, "", stored, written)
	return c
}

func compare(c *columns.Changes, prefix string, stored, written []Column) {
	for _, now := range written {
		switch i := index(stored, now.Name); {
		case i < 0:
			c.Add(prefix+now.Name, now.Nullable)
		case stored[i].Type == Null:
		case stored[i].Type != now.Type:
			c.Retype(prefix+now.Name, stored[i].Type, now.Type)
		default:
			compare(c, prefix+now.Name+".", stored[i].Fields, now.Fields)
		}
	}
	for _, was := range stored {
		if index(written, was.Name) < 0 {
			c.Remove(prefix + was.Name)
		}
	}
}
