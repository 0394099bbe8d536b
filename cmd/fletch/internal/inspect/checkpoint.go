package inspect

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/convert"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/units"
	"fletch/internal/driver/commit/checkpoint"
	"fletch/internal/driver/probe"
)

// splitName returns the directory of a file, with the options of a store, and its name.
func splitName(file string) (dir, name string) {
	file, options := plan.SplitOptions(file)
	if dir, name = path.Split(file); dir == "" {
		dir = "."
	}
	return dir + options, name
}

// findCheckpoint sets in.checkpoint if the listed files are a checkpoint directory, or a piece.
func (in *Input) findCheckpoint(ctx context.Context) (err error) {
	hasFile := func(is func(dir, name string) bool) bool {
		return slices.ContainsFunc(in.files, func(f plan.FileRange) bool { return is(splitName(f.Path)) })
	}
	dir, first := splitName(in.files[0].Path)
	_, named := splitName(strings.Replace(strings.TrimRight(in.Pattern, "/"), "/?", "?", 1))
	switch hasPieces := hasFile(func(_, name string) bool { return checkpoint.IsPiece(name) }); {
	case in.config.Format != "" && in.config.Checkpoint == "":
	case len(in.files) == 1 && hasPieces:
		in.checkpoint, err = openPiece(ctx, dir, first)
	case hasFile(func(_, name string) bool { return checkpoint.IsRecord(name) }) && !hasFile(func(other, _ string) bool { return other != dir }):
		in.checkpoint, err = openCheckpoint(ctx, dir, in.config.Checkpoint)
	case hasPieces:
		err = fmt.Errorf("input %s has pieces of checkpoints, but is not one whole checkpoint directory: name such a directory, or one piece", in.Pattern)
	case in.config.Checkpoint != "", strings.HasSuffix(named, ".checkpoints"):
		err = fmt.Errorf("%s has no checkpoints: a job keeps them only until it succeeds, unless it runs with --keep-checkpoints", in.Pattern)
	}
	return err
}

// describeCheckpoint sets the columns and the size from in.checkpoint.
func (in *Input) describeCheckpoint() {
	c := in.checkpoint
	in.Format, in.Record = Checkpoint, storedColumn(arrow.Field{Type: arrow.StructOf(c.Schema.Fields()...)})
	if only := in.Record.Inner; len(only) == 1 && only[0].Name == "value" && only[0].Scalar() {
		in.Record = only[0]
	}
	sizes := map[string]int64{}
	for _, f := range in.files {
		_, name := splitName(f.Path)
		sizes[name] = f.Size
	}
	in.Files, in.Bytes = len(c.Pieces), 0
	for _, p := range c.Pieces {
		in.Rows, in.Bytes = in.Rows+p.Rows, in.Bytes+sizes[p.Name]
	}
	if !c.Complete {
		in.note("The checkpoint %s is incomplete. These are only the records of its %s.", c.Name, units.Plural(in.Files, "finished piece"))
	}
	if c.Skipped > 0 {
		in.note("Left out as unfinished or damaged: %s.", units.Plural(c.Skipped, "piece"))
	}
}

// storedColumn is the opposite of fieldOf.
func storedColumn(f arrow.Field) *probe.Column {
	c := &probe.Column{Name: f.Name, Optional: f.Nullable}
	for name, t := range leaves {
		if name != probe.Null && arrow.TypeEqual(t, f.Type) {
			c.Type = name
			return c
		}
	}
	switch t := f.Type.(type) {
	case *arrow.Decimal128Type:
		c.SetDecimal(t.Precision, t.Scale)
	case *arrow.StructType:
		c.Type = probe.Struct
		for _, inner := range t.Fields() {
			c.Inner = append(c.Inner, storedColumn(inner))
		}
	case arrow.ListLikeType:
		element := storedColumn(t.ElemField())
		if c.Type, c.Inner = probe.List, []*probe.Column{element}; element.Name == convert.Entries && len(element.Inner) == 2 && element.Type == probe.Struct {
			c.Type, c.Inner = probe.Map, element.Inner
		}
	default: // the seconds of a time, by themselves
		c.Type = probe.Any
	}
	return c
}
