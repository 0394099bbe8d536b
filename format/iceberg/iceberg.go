// Package iceberg reads Apache Iceberg tables of the format versions 1 to 3 whose data is in Parquet files. A job reads one snapshot, without
// the rows that position deletes, equality deletes and deletion vectors remove. It writes tables of version 2 through a REST catalog.
// docs/reference/tables.md has the details.
//
// The package only interprets metadata: the metadata file, a snapshot's manifest list, and its manifests. Package parquetio reads and writes
// the data.
package iceberg

import (
	"context"
	"errors"
	"fmt"
	"time"

	"fletch/engine"
	"fletch/format/iceberg/internal/catalog"
	"fletch/format/internal/table"
	"fletch/format/source"
	"fletch/internal/base/plan/where"
	"fletch/internal/driver/probe"
)

// Read returns the rows of a table. The fields of T find their columns as in parquetio.Read, by the names in the table's schema. name is one of:
//
//   - a namespace and a table, such as sales.orders, with the option Catalog
//   - the path or URL of a metadata file, such as orders/metadata/v7.metadata.json
//   - the table's directory, if its metadata/version-hint.text says which metadata file is current
//
// Without Snapshot, Ref or AsOf, the job reads the current snapshot with the current schema.
func Read[T any](job *engine.Job, name string, options ...Option) engine.Dataset[T] {
	o := probe.With(options...)
	name, format := o.format(name)
	return table.Read[T](job, "iceberg.Read", name, format, &o.Options, options)
}

// Option is an option of Read. Those of package source can be used too, unless they select files.
type Option = source.OptionOf[options]

type options struct {
	table.Options
	selection
	catalog *string
}

// format returns the name by which a job knows a table, and the function that opens it.
func (o *options) format(name string) (string, table.Format) {
	if o.catalog == nil {
		return name, o.openPath
	}
	t, err := catalog.Parse(*o.catalog, name)
	if err != nil {
		o.Err = errors.Join(o.Err, err)
		return name, nil
	}
	return t.Name(), func(ctx context.Context, _, at string) (*table.Snapshot, error) { return o.openCatalog(ctx, t, at) }
}

// OpenTable is table.Probe, for the users of package probe. name is that of Read.
func (o *options) OpenTable(ctx context.Context, name string) (*probe.Snapshot, error) {
	name, format := o.format(name)
	return table.Probe(ctx, name, format, &o.Options)
}

// Catalog finds the table in the REST catalog at a URL, such as https://example.com/catalog?warehouse=sales. Credentials come from the
// environment: see docs/reference/catalogs.md.
func Catalog(url string) Option { return source.Own(func(o *options) { o.catalog = &url }) }

// Where reads only the rows that match a condition, like parquetio.Where. It also skips manifests and files by their partitions and statistics.
// It names a column of the table, even if that is partitioned by a transform such as day or bucket.
func Where(column, comparison string, values ...any) Option {
	return source.Own(func(o *options) { o.Where(column, comparison, values) })
}

// Column is a value for Where that stands for another column of the row, like parquetio.Column.
type Column = where.Column

// AnyOf reads the rows that match at least one of the conditions, like parquetio.AnyOf.
func AnyOf(conditions ...Option) Option { return combined(true, conditions) }

// AllOf reads the rows that match all conditions, like parquetio.AllOf.
func AllOf(conditions ...Option) Option { return combined(false, conditions) }

func combined(either bool, conditions []Option) Option {
	return source.Own(func(o *options) { o.Combine(either, &probe.With(conditions...).Options, len(conditions)) })
}

// Snapshot reads the snapshot that has an ID, with the schema that the table had then.
func Snapshot(id int64) Option {
	return selects(fmt.Sprint("snapshot ", id), selection{id: new(snapshotID(id))})
}

// Ref reads the head of a branch with the current schema, or the snapshot of a tag with the schema that the table had then.
func Ref(branchOrTag string) Option {
	return selects(fmt.Sprintf("ref %q", branchOrTag), selection{ref: &branchOrTag})
}

// AsOf reads the snapshot that was current at a time, with that snapshot's schema.
func AsOf(t time.Time) Option {
	return selects("the snapshot as of "+t.UTC().Format(time.RFC3339Nano), selection{time: &t})
}

func selects(name string, s selection) Option {
	return source.Own(func(o *options) {
		o.Select(name)
		o.selection = s
	})
}

// OnlyNewRows reads the rows that were appended since the job's last run, up to the selected snapshot. The first run reads all rows. The outputs
// store the position, as with source.OnlyNewFiles. The job fails if a snapshot in between has expired, or has changed or deleted rows. A
// compaction is no change. If another job has redone rows that this one has read, it stops, and names its runs to redo.
func OnlyNewRows() Option { return source.Own(func(o *options) { o.OnlyNew = true }) }

// SkipChanges makes OnlyNewRows ignore the commits that change or delete rows, including the rows that they add. The job warns of them.
// A redo of rows that earlier runs have read is such a commit.
func SkipChanges() Option { return source.Own(func(o *options) { o.SkipChanges = true }) }

// AllowMismatch reads, with a warning, a manifest list that has fewer files than its snapshot counts, and a local data
// file whose size is not the committed one. Rows may be missing or changed then. Without it, the job fails.
func AllowMismatch() Option { return source.Own(func(o *options) { o.AllowMismatch = true }) }
