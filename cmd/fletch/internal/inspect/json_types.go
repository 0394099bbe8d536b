package inspect

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"

	"fletch/internal/driver/probe"
)

const (
	// maxDepth is how deep types are nested. What is deeper becomes any.
	maxDepth = 16
	// maxFields is how many names an object may have if most of them are rare.
	maxFields = 200
)

// jsonTypes infers the types of JSON values. It collects the names of the columns that need a note.
type jsonTypes struct {
	*Input
	rounded, zoned, emptied []string
}

// place says where in a record values are.
type place struct {
	path  string // the names that lead there, with dots; empty for the record itself
	depth int
}

func (p place) element() place { return place{p.path, p.depth + 1} }

func (p place) member(name string) place {
	if p.path != "" {
		name = p.path + "." + name
	}
	return place{name, p.depth + 1}
}

// typeRecords returns the column that reads all records.
func (in *Input) typeRecords(records []*probe.Value) *probe.Column {
	j := &jsonTypes{Input: in}
	if len(records) == 0 {
		return j.freeObject("value", nil, place{})
	}
	record := j.inferValues("value", records, place{})
	in.noteColumns(j.rounded, roundedNote)
	in.noteColumns(j.zoned, zonedNote)
	in.noteColumns(j.emptied, "In %s, an empty string is taken for no value. To keep it, read the text with --strings.")
	return record
}

// kindOf returns the first byte of a value, or the same one for all bools and for all numbers.
func kindOf(v *probe.Value) byte {
	switch c := v.Text[0]; c {
	case '{', '[', '"', 'n':
		return c
	case 't', 'f':
		return 't'
	}
	return '0'
}

// inferValues returns the column that reads all values.
func (j *jsonTypes) inferValues(name string, all []*probe.Value, at place) *probe.Column {
	values := slices.DeleteFunc(slices.Clone(all), func(v *probe.Value) bool { return kindOf(v) == 'n' })
	c := &probe.Column{Name: name, Type: probe.Any, Optional: len(values) < len(all)}
	if len(values) == 0 || at.depth == maxDepth || !every(values, func(v *probe.Value) bool { return kindOf(v) == kindOf(values[0]) }) {
		return c
	}
	switch kind, column := kindOf(values[0]), cmp.Or(at.path, "value"); {
	case kind == '{':
		object := j.inferObjects(name, values, at)
		object.Optional = c.Optional
		return object
	case kind == '[':
		c.Type, c.Inner = probe.List, []*probe.Column{j.inferValues("item", innerOf(values), at.element())}
	case j.isString(column):
		c.Type = probe.String
	case kind == '"':
		j.inferStrings(c, column, values)
	case kind == 't':
		c.Type = probe.Bool
	default:
		if c.Type = numberTypeOf(values); c.Type == probe.Float && !areExact(probe.Float, textsOf(values)) {
			c.Type, j.rounded = probe.String, append(j.rounded, column)
		}
	}
	return c
}

func innerOf(values []*probe.Value) (all []*probe.Value) {
	for _, v := range values {
		for i := range v.Inner {
			all = append(all, &v.Inner[i])
		}
	}
	return all
}

func textsOf(values []*probe.Value) (texts []string) {
	for _, v := range values {
		texts = append(texts, string(v.Text))
	}
	return texts
}

// inferStrings recognises dates and times of ISO 8601.
func (j *jsonTypes) inferStrings(c *probe.Column, column string, values []*probe.Value) {
	c.Type = probe.String
	var texts []string
	for _, v := range values {
		switch text := v.Text[1 : len(v.Text)-1]; {
		case len(text) >= len("2006-01-02") && text[4] == '-' && text[7] == '-':
			texts = append(texts, string(text))
		case len(text) > 0:
			return
		}
	}
	if len(texts) > 0 {
		c.Type = timeTypeOf(texts)
	}
	if c.Type != probe.String && len(texts) < len(values) {
		c.Optional, j.emptied = true, append(j.emptied, column)
	}
	if c.Type == probe.Time && slices.ContainsFunc(texts, offsetPattern.MatchString) {
		j.zoned = append(j.zoned, column)
	}
}

// numberTypeOf returns a type that keeps the digits of all integers among the numbers.
func numberTypeOf(values []*probe.Value) probe.Type {
	fractions, long := false, false
	for _, v := range values {
		if bytes.ContainsAny(v.Text, ".eENI") { // also NaN and Infinity
			fractions = true
			if _, err := strconv.ParseFloat(string(v.Text), 64); err != nil {
				return probe.String
			}
		} else if len(v.Text) > maxIntegerDigits {
			long = true
			if _, err := strconv.ParseInt(string(v.Text), 10, 64); err != nil {
				return probe.String
			}
		}
	}
	switch {
	case fractions && long:
		return probe.String
	case fractions:
		return probe.Float
	}
	return probe.Int
}

// inferObjects returns a struct, or a map if the names of the members are data.
func (j *jsonTypes) inferObjects(name string, objects []*probe.Value, at place) *probe.Column {
	var names []string
	members, counts := map[string][]*probe.Value{}, map[string]int{}
	last := map[string]*probe.Value{} // the object in which a name was seen, because one may have it twice
	for _, object := range objects {
		for i, m := range object.Inner {
			if last[m.Name] == nil {
				names = append(names, m.Name)
			}
			if last[m.Name] != object {
				counts[m.Name]++
			}
			members[m.Name], last[m.Name] = append(members[m.Name], &object.Inner[i]), object
		}
	}
	all := innerOf(objects)
	rare := every(names, func(name string) bool { return 2*counts[name] <= len(objects) })
	alike := every(all, func(v *probe.Value) bool { return kindOf(v) == kindOf(all[0]) })
	numbered := every(names, func(name string) bool { return name == "" || name == "-" || name[0] >= '0' && name[0] <= '9' })
	sparse := len(names) > maxFields && (len(objects) == 1 && alike || 10*len(all) < len(names)*len(objects))
	if numbered || sparse || at.depth > 0 && rare && alike {
		return j.freeObject(name, all, at)
	}
	c := &probe.Column{Name: name, Type: probe.Struct}
	for _, name := range names {
		field := j.inferValues(name, members[name], at.member(name))
		field.Optional = field.Optional || counts[name] < len(objects)
		c.Inner = append(c.Inner, field)
	}
	return c
}

func (j *jsonTypes) freeObject(name string, members []*probe.Value, at place) *probe.Column {
	return &probe.Column{Name: name, Type: probe.Map, Inner: []*probe.Column{{Name: "key", Type: probe.String}, j.inferValues("value", members, at.element())}}
}
