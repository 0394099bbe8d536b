package jsonio

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/dirs"
	"fletch/format/internal/jsontext"
	"fletch/internal/base/data/convert"
)

// directoryValue returns what the directories of a file give one of the fields, as JSON, or nil. They may have its exact Go name, as in CSV.
func directoryValue(path string, f arrow.Field, fields []arrow.Field) (value []byte, underGoName bool) {
	has := func(name string) bool { return strings.Contains("/"+path, "/"+name+"=") }
	if jsontext.Marked(f, convert.Omittable) {
		f, _ = jsontext.Boxed(f)
	}
	switch {
	case has(f.Name):
	case goName(f) != "" && has(goName(f)):
		f.Name, underGoName = goName(f), true
	case slices.ContainsFunc(fields, func(other arrow.Field) bool { return strings.EqualFold(goName(other), f.Name) && has(goName(other)) }):
		return nil, false
	}
	return dirs.JSON(path, f), underGoName
}

// goName returns the name of a field that a tag renames, unless it is in an embedded struct.
func goName(f arrow.Field) string {
	if path := jsontext.GoName(f); len(path) == 1 {
		return path[0]
	}
	return ""
}

// directoryMembers returns what the directories of a file add to the objects that a record's method reads.
func directoryMembers(path string, fields []arrow.Field) (members []jsontext.Addition) {
	for _, f := range fields {
		value, underGoName := directoryValue(path, f, fields)
		if value == nil {
			continue
		}
		raw := jsontext.Marked(f, convert.Raw)
		if bare := value[1 : len(value)-1]; value[0] == '"' && (raw || !arrow.IsBaseBinary(f.Type.ID())) && json.Valid(bare) {
			value = bare
		}
		m := jsontext.Addition{Name: f.Name, Value: value, Unless: jsontext.GoName(f)}
		if underGoName {
			m.Name, m.Unless = goName(f), []string{f.Name}
		}
		for _, other := range fields {
			if underGoName && raw && value[0] != '"' && goName(other) != "" { // the old form belongs only in old objects
				m.Unless = append(m.Unless, other.Name)
			}
		}
		members = append(members, m)
	}
	return members
}
