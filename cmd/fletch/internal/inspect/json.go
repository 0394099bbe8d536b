package inspect

import (
	"bytes"
	"context"
	"strings"

	"fletch/format/jsonio"
	"fletch/internal/base/files/content"
	"fletch/internal/driver/probe"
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
			others := ""
			if names := outside(top, path); len(names) > 0 {
				others = ", which leaves out " + listOf("member", names)
			}
			in.note("The elements of the array %q were taken for the records%s. If the object around it is the record, give --records-at .",
				strings.Join(path, "."), others)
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
	in.Record = in.typeRecords(records)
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

// outside returns the names of the members that a path into an object passes by.
func outside(v probe.Value, path []string) (names []string) {
	for _, inner := range v.Inner {
		if inner.Name != path[0] {
			names = append(names, inner.Name)
		} else if len(path) > 1 {
			names = append(names, outside(inner, path[1:])...)
		}
	}
	return names
}
