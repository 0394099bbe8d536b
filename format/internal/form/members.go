package form

import (
	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/jsontext"
	"fletch/format/sink"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/plan"
)

// SetMembers makes a sink, which has its codec, store the paths and kinds of its columns for later appends. A new output needs
// them only if its parts may not show them all.
func SetMembers(out *Sink, options []sink.Option) {
	var paths []string
	var omits bool
	var walk func(prefix string, fields []arrow.Field)
	walk = func(prefix string, fields []arrow.Field) {
		for _, f := range fields {
			paths = append(paths, prefix+f.Name+":"+memberKind(f, out.Location.Suffix))
			omits = omits || jsontext.Marked(f, convert.Omittable)
			walk(prefix+f.Name+".", jsontext.MembersOf(f))
		}
	}
	walk("", out.Codec.Schema().Fields())
	if to := sink.Apply(*out, options...).Location; omits || to.Mode == plan.Append || to.CopyOf != "" {
		out.Location.Members = paths
	}
}

// memberKind returns what parts can't mix in a column. It is empty for text formats, which have no types.
func memberKind(f arrow.Field, suffix string) string {
	switch id := jsontext.Unboxed(f).Type.ID(); {
	case suffix == ".csv" || suffix == ".jsonl":
		return ""
	case arrow.IsInteger(id), id == arrow.DURATION:
		return "integer"
	case arrow.IsFloating(id):
		return "float"
	case arrow.IsBaseBinary(id):
		return "string or bytes"
	}
	return "another type"
}
