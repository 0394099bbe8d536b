package inspect

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"fletch/format/arrowio"
	"fletch/format/parquetio"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
)

// describe finds the columns and rows of Parquet or Arrow files in their metadata.
func (in *Input) describe(ctx context.Context) error {
	var format probe.Columnar = probe.With[arrowio.Option]()
	if in.Format == Parquet {
		format = probe.With(parquetio.Partial())
	}
	files, batches := in.files, 20_000 // the headers of Arrow's batches are read one after another
	if in.Remote() {
		batches = 16
	}
	if len(files) > in.maxFiles() {
		files = spread(files, 4*sampleFiles)
		in.note("The columns are those of %d of the %d files.", len(files), in.Files)
	}
	all, err := listing.Each(files, sampleFiles, func(f plan.FileRange) (probe.Description, error) {
		return format.Describe(&probe.Request{Context: ctx, File: f}, max(batches/len(files), 4))
	})
	if err != nil {
		return err
	}
	for i, d := range all {
		record := &probe.Column{Type: probe.Struct, Inner: d.Columns}
		in.settle(record, len(files) < in.Files)
		switch {
		case i == 0 || d.Rows > 0 && in.Rows == 0: // readers ignore the columns of a file without rows
			in.Record = record
		case d.Rows > 0:
			in.merge(in.Record, record, files[i].Path)
		}
		in.Rows, in.Estimated, in.partial = in.Rows+d.Rows, in.Estimated || d.Estimated, in.partial || d.Partial
	}
	if err := in.checkReadable(); err != nil {
		return err
	}
	if len(files) < in.Files {
		in.estimate(float64(sizeOf(files)))
	}
	in.addDirectories()
	if in.reader = format; in.Format == Parquet && in.partial {
		in.Options = append(in.Options, "parquetio.Partial()")
	}
	return nil
}

// checkReadable refuses a record without a readable column.
func (in *Input) checkReadable() error {
	if in.Record.Unreadable != "" {
		var why strings.Builder
		for _, c := range in.Record.Inner[:min(len(in.Record.Inner), 5)] {
			fmt.Fprintf(&why, "; column %q: %s", c.Name, c.Unreadable)
		}
		return fmt.Errorf("input %s has no column that Fletch can read%s", in.Pattern, why.String())
	}
	return nil
}

// settle decides what in a column of a file is unreadable or optional. If there are unseen files, its statistics prove nothing.
func (in *Input) settle(c *probe.Column, unseen bool) {
	first := map[string]*probe.Column{}
	for i, inner := range c.Inner {
		in.settle(inner, unseen)
		isKey := c.Type == probe.Map && i == 0
		inner.Optional = !isKey && (inner.Optional || unseen) || inner.Type == probe.Null
		switch same := first[inner.Name]; {
		case c.Type != probe.Struct:
			c.Unreadable = cmp.Or(c.Unreadable, inner.Unreadable)
		case same == nil:
			first[inner.Name] = inner
		default:
			if inner.Unreadable = "another column has the same name"; in.Format == Arrow { // parquetio reads the first one
				same.Unreadable = inner.Unreadable
			}
		}
	}
	switch {
	case c.Type == "":
		c.Unreadable = cmp.Or(c.Unreadable, "Fletch can't read the type "+c.Stored)
	case c.Type == probe.Struct && len(c.Inner) == 0:
		c.Unreadable = "it has no fields"
	case c.Type == probe.Struct && len(c.Readable()) == 0:
		c.Unreadable = c.Inner[0].Unreadable
	}
}

// merge widens a column so that it also reads that of another file.
func (in *Input) merge(c, other *probe.Column, file string) {
	optional := c.Optional || other.Optional
	has := func(a, b probe.Type) bool { return c.Type == a && other.Type == b || c.Type == b && other.Type == a }
	switch {
	case other.Type == probe.Null, c.Unreadable != "":
	case c.Type == probe.Null, other.Unreadable != "":
		*c = *other
	case has(probe.Struct, probe.Struct):
		in.mergeFields(c, other, file)
	case c.Type == other.Type:
		c.Places = max(c.Places, other.Places)
		for i := range c.Inner {
			in.merge(c.Inner[i], other.Inner[i], file)
		}
	case has(probe.Date, probe.Time):
		c.Type = probe.Time
	case has(probe.String, probe.Bytes), has(probe.String, probe.Decimal):
		c.Type = probe.String
	case isNumber(c.Type) && isNumber(other.Type):
		c.Type, c.Places = widerNumber(c.Type, other.Type), max(c.Places, other.Places)
	default:
		c.Unreadable = fmt.Sprintf("it is %s, but %s in %s, and no field reads both", c.Stored, other.Stored, file)
		in.note("The column %q is left out: %s.", c.Name, c.Unreadable)
	}
	if c.Optional = optional; !slices.Contains(strings.Split(c.Stored, " or "), other.Stored) {
		c.Stored += " or " + other.Stored
	}
	if unreadable := len(c.Inner) - len(c.Readable()); unreadable > 0 && (c.Type != probe.Struct || unreadable == len(c.Inner)) {
		c.Unreadable = cmp.Or(c.Unreadable, "its type differs between the files")
	}
}

func (in *Input) mergeFields(c, other *probe.Column, file string) {
	shared := map[*probe.Column]bool{}
	for i, at := range align(namesOf(c.Inner), namesOf(other.Inner)) {
		if at < 0 {
			c.Inner = append(c.Inner, other.Inner[i])
			continue
		}
		shared[c.Inner[at]] = true
		in.merge(c.Inner[at], other.Inner[i], file)
	}
	for _, f := range c.Inner {
		if !shared[f] {
			f.Optional, in.partial = true, true
		}
	}
}

func isNumber(t probe.Type) bool {
	return t == probe.Decimal || strings.Contains(string(t), "int") || strings.HasPrefix(string(t), "float")
}

func widerNumber(a, b probe.Type) probe.Type {
	switch both := string(a + b); {
	case strings.Contains(both, "float"):
		return probe.Float
	case strings.Count(both, "uint") == 2:
		return "uint64"
	case a == probe.Decimal || b == probe.Decimal || strings.Contains(both, "uint64"):
		return probe.Decimal
	}
	return probe.Int
}
