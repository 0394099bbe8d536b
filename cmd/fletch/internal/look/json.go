package look

import (
	"bytes"
	"context"
	"slices"
	"strconv"
	"strings"

	"fletch/format/jsonio"
	"fletch/internal/probe"
	"fletch/storage/content"
)

const (
	// maxDepth is how deep types are nested. What is deeper becomes any.
	maxDepth = 16
	// maxFields is how many names an object may have if most of them are rare.
	maxFields = 200
)

func parseJSON(text []byte, depth int) (v probe.Value, rest []byte, valid bool) {
	return probe.With[jsonio.Option]().Parse(bytes.TrimPrefix(text, []byte(content.Mark)), depth)
}

// isJSON reports whether the text begins with an object or an array, which the head may not have all of.
func (h head) isJSON() bool {
	v, rest, valid := parseJSON(h.text, 1)
	if v.Text[0] != '{' && v.Text[0] != '[' {
		return false
	}
	if valid { // unlike a line of a log, such as: [1] done
		return len(rest) == 0 || rest[0] == ',' || rest[0] == v.Text[0]
	}
	return !h.eof && len(v.Inner) > 0 && !bytes.Contains(rest, []byte{'\n'})
}

// inferJSON finds where the records of JSON files are, and their type.
func (in *Input) inferJSON(ctx context.Context, first head) error {
	path := in.config.RecordsAt
	top, rest, valid := parseJSON(first.text, maxDepth)
	alone := valid && len(rest) == 0 || !valid && !first.eof
	if suffix := suffixOf(first.file.Path); path == nil && alone && suffix != ".jsonl" && suffix != ".ndjson" {
		if path = wrapped(top, len(top.Text)/2); path != nil {
			in.note("The elements of the array %q were taken for the records. If the object around it is the record, give --records-at .", strings.Join(path, "."))
		}
	}
	if in.reader = probe.With[jsonio.Option](); len(path) > 0 {
		in.reader, in.Options = probe.With(jsonio.RecordsAt(path[0], path[1:]...)), []string{"jsonio.RecordsAt(" + quoteAll(path) + ")"}
	} else if top.Text[0] == '[' && len(top.Inner) > 0 && top.Inner[0].Text[0] != '{' {
		in.arrays = !alone || top.Inner[0].Text[0] == '[' // a job that reads arrays takes the outermost one for a record
	}
	parts, err := in.sample(ctx, func(head) (probe.Format, *probe.Column) { return in.reader, &probe.Column{Type: probe.Any} })
	if err != nil {
		return err
	}
	in.count(parts)
	var records []*probe.Value
	for _, p := range parts {
		for _, rec := range p.batches {
			for i := range int(rec.NumRows()) {
				text := rec.Column(0).ValueStr(i)
				if rec.Column(0).IsNull(i) {
					text = "null"
				}
				v, _, _ := parseJSON([]byte(text), maxDepth)
				records = append(records, &v)
			}
		}
	}
	if in.Record = inferValues("value", records, 0); len(records) == 0 {
		in.Record = freeObject("value", nil, 0)
	}
	if t := in.Record.Type; (t == probe.Any || t == probe.List) && top.Text[0] == '[' && !in.arrays && len(path) == 0 {
		in.Record.Type, in.Record.Inner = probe.String, nil // it takes the JSON of any value, but not the array around the records
	}
	in.addDirectories()
	return nil
}

// wrapped returns the names that lead from an object to an array of objects that has more than so many bytes.
func wrapped(v probe.Value, size int) []string {
	for _, inner := range v.Inner {
		if v.Text[0] != '{' || len(inner.Text) <= size {
			continue
		}
		if inner.Text[0] == '[' && len(inner.Inner) > 0 && inner.Inner[0].Text[0] == '{' {
			return []string{inner.Name}
		}
		if path := wrapped(inner, size); path != nil {
			return append([]string{inner.Name}, path...)
		}
	}
	return nil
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
func inferValues(name string, all []*probe.Value, depth int) *probe.Column {
	values := slices.DeleteFunc(slices.Clone(all), func(v *probe.Value) bool { return kindOf(v) == 'n' })
	c := &probe.Column{Name: name, Type: probe.Any, Optional: len(values) < len(all)}
	if len(values) == 0 || depth == maxDepth || !every(values, func(v *probe.Value) bool { return kindOf(v) == kindOf(values[0]) }) {
		return c
	}
	switch kindOf(values[0]) {
	case '{':
		object := inferObjects(name, values, depth)
		object.Optional = c.Optional
		return object
	case '[':
		c.Type, c.Inner = probe.List, []*probe.Column{inferValues("item", innerOf(values), depth+1)}
	case '"':
		inferStrings(c, values)
	case 't':
		c.Type = probe.Bool
	default:
		c.Type = numberTypeOf(values)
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

// inferStrings recognises dates and times of ISO 8601.
func inferStrings(c *probe.Column, values []*probe.Value) {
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
		c.Optional = c.Optional || c.Type != probe.String && len(texts) < len(values)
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
func inferObjects(name string, objects []*probe.Value, depth int) *probe.Column {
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
	if numbered || sparse || depth > 0 && rare && alike {
		return freeObject(name, all, depth)
	}
	c := &probe.Column{Name: name, Type: probe.Struct}
	for _, name := range names {
		field := inferValues(name, members[name], depth+1)
		field.Optional = field.Optional || counts[name] < len(objects)
		c.Inner = append(c.Inner, field)
	}
	return c
}

func freeObject(name string, members []*probe.Value, depth int) *probe.Column {
	return &probe.Column{Name: name, Type: probe.Map, Inner: []*probe.Column{{Name: "key", Type: probe.String}, inferValues("value", members, depth+1)}}
}
