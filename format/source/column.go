package source

import (
	"fmt"
	"slices"

	"fletch/format/internal/filename"
	"fletch/format/internal/missingfield"
	"fletch/internal/base/data/batch"
)

// Column reads a field from a column with another name, so that one struct serves several tables of the same shape:
//
//	parquetio.Read[sale](job, "web_sales", source.Column("Item", "ws_item_sk"))
//
// The field is one of the struct itself, named like the column that it would take otherwise. Conditions name the columns of the files.
func Column(field, column string) Option {
	return func(o *options) { o.columns = append(o.columns, renaming{field, column}) }
}

type renaming struct{ field, column string }

// Codec returns a codec with the names that Column gives. A format that supports that option reads the columns of the result, and sets it as
// engine.Source.Codec. If an option is wrong, it returns the given codec and an error for engine.Source.Err.
func Codec[O ~Option](codec *batch.RowCodec, set ...O) (*batch.RowCodec, error) {
	return newOptions(set).rename(codec)
}

func (o *options) rename(codec *batch.RowCodec) (*batch.RowCodec, error) {
	if len(o.columns) == 0 || codec == nil {
		return codec, nil
	}
	var usual []string
	for _, f := range codec.Schema().Fields() {
		usual = append(usual, f.Name)
	}
	names := slices.Clone(usual)
	for _, r := range o.columns {
		switch at := filename.Index(codec.Schema(), r.field); {
		case at < 0:
			return codec, fmt.Errorf("source.Column(%q, %q): %v has no such field, only %s: name the field first, by its tag if it has one, and then its column",
				r.field, r.column, codec.Type(), missingfield.List(usual))
		case r.column == "" || names[at] != usual[at]:
			return codec, fmt.Errorf("source.Column(%q, %q): give the field exactly one column", r.field, r.column)
		default:
			names[at] = r.column
		}
	}
	for i, name := range names {
		if first := slices.Index(names, name); first < i {
			return codec, fmt.Errorf("source.Column makes the fields %s and %s both read the column %q: read it once, and copy it with a Map", usual[first], usual[i], name)
		}
	}
	return codec.Renamed(names), nil
}

// ignoresColumns reports whether a format has not passed its codec through Codec.
func (o *options) ignoresColumns(codec *batch.RowCodec) bool {
	return slices.ContainsFunc(o.columns, func(r renaming) bool { return codec == nil || !codec.Schema().HasField(r.column) })
}
