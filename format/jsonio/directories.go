package jsonio

import (
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/dirs"
	"fletch/format/internal/jsontext"
	"fletch/internal/convert"
)

// directoryValue returns what the directories of a file give a field, as JSON, or nil. They may have its exact Go name, as in CSV.
func directoryValue(path string, f arrow.Field) (value []byte, underGoName bool) {
	has := func(name string) bool { return strings.Contains("/"+path, "/"+name+"=") }
	if jsontext.Marked(f, convert.Omittable) {
		f, _ = jsontext.Boxed(f)
	}
	if old := jsontext.GoName(f); len(old) == 1 && has(old[0]) && !has(f.Name) {
		f.Name, underGoName = old[0], true
	}
	return dirs.JSON(path, f), underGoName
}
