package inspect

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"fletch/format/delta"
	"fletch/format/iceberg"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
)

// IsTable reports whether the input is a snapshot of a table, and not plain files.
func (in *Input) IsTable() bool { return in.Format == Iceberg || in.Format == Delta }

// Catalog returns the URL of the catalog that has the table, or an empty string.
func (in *Input) Catalog() string { return in.config.Catalog }

// tableFormat returns the format of the table that the input names, or an empty string.
func (in *Input) tableFormat(ctx context.Context) (string, error) {
	_, name := splitName(in.Pattern)
	switch c := in.config; {
	case c.Format == Iceberg, c.Format == Delta:
		return c.Format, nil
	case !c.impliesTable() && in.namedFormat("")+c.Strings+c.Checkpoint != "":
		return "", nil
	case c.Catalog != "", strings.HasSuffix(strings.TrimSuffix(name, ".gz"), ".metadata.json") && !strings.Contains(in.Pattern, "*"):
		return Iceberg, nil
	}
	format, err := listing.TableFormat(ctx, in.Pattern)
	if err == nil && format == "" && in.config.impliesTable() {
		err = fmt.Errorf("input %s is not a table: --snapshot and --as-of need a table's directory, an Iceberg metadata file, or --catalog", in.Pattern)
	}
	return format, err
}

// examineTable describes a table. If that fails, its plain files may still be proven to give its rows, as in an Iceberg directory that does
// not say which version is current. And a file may merely be named like Iceberg's metadata.
func (in *Input) examineTable(ctx context.Context) error {
	err := in.describeSnapshot(ctx)
	if err == nil || in.config.impliesTable() {
		return err
	}
	*in = Input{Pattern: in.Pattern, config: in.config}
	if in.examineFiles(ctx) != nil || in.Format == JSON && slices.Contains(namesOf(in.Record.Inner), "format-version") {
		return err
	}
	if in.Format == Parquet {
		in.note("The input is read as plain files, which give the current rows. It can't be opened as a %v.", advise(err))
	}
	return nil
}

func (in *Input) describeSnapshot(ctx context.Context) error {
	open := in.openDelta
	if in.Format == Iceberg {
		open = in.openIceberg
	}
	s, err := open(ctx)
	if err != nil {
		return err
	}
	in.Snapshot, in.Files, in.Bytes, in.Rows, in.Estimated = s.ID, s.Files, s.Bytes, s.Rows, s.Estimated
	in.reader, in.files = s.Format, []plan.FileRange{{Path: in.Pattern}} // one reader has all rows
	in.Record = &probe.Column{Type: probe.Struct, Inner: s.Columns}
	in.settle(in.Record, false)
	if s.Assumption != "" {
		in.note("In this table, %s.", s.Assumption)
	}
	return in.checkReadable()
}

// tableOption calls the function of an option, and adds the same call to in.Options.
func tableOption[A, O any](in *Input, name string, option func(A) O, argument A) O {
	in.Options = append(in.Options, fmt.Sprintf("%s.%s(%#v)", in.Format, name, argument))
	return option(argument)
}

func (in *Input) openDelta(ctx context.Context) (*probe.Snapshot, error) {
	var options []delta.Option
	c := in.config
	switch version, err := strconv.ParseInt(c.Snapshot, 10, 64); {
	case c.AsOf != nil:
		options = append(options, tableOption(in, "AsOf", delta.AsOf, *c.AsOf))
	case err == nil && version >= 0:
		options = append(options, tableOption(in, "Version", delta.Version, version))
	case c.Snapshot != "":
		return nil, errors.New("a Delta Lake table has no branches or tags: give --snapshot the number of a version")
	}
	return probe.With(options...).OpenTable(ctx, in.Pattern)
}

func (in *Input) openIceberg(ctx context.Context) (*probe.Snapshot, error) {
	var catalog []iceberg.Option
	c := in.config
	if c.Catalog != "" {
		catalog = append(catalog, tableOption(in, "Catalog", iceberg.Catalog, c.Catalog))
	}
	open := func(selection ...iceberg.Option) (*probe.Snapshot, error) {
		return probe.With(append(selection, catalog...)...).OpenTable(ctx, in.Pattern)
	}
	id, notID := strconv.ParseInt(c.Snapshot, 10, 64)
	switch {
	case c.AsOf != nil:
		return open(tableOption(in, "AsOf", iceberg.AsOf, *c.AsOf))
	case c.Snapshot == "":
		return open()
	case notID != nil:
		return open(tableOption(in, "Ref", iceberg.Ref, c.Snapshot))
	}
	s, err := open(tableOption(in, "Snapshot", iceberg.Snapshot, id))
	if err != nil { // a tag may be a number too, such as 2026
		in.Options = in.Options[:len(catalog)]
		if tagged, notTag := open(tableOption(in, "Ref", iceberg.Ref, c.Snapshot)); notTag == nil {
			return tagged, nil
		}
	}
	return s, err
}
