package delta

import (
	"context"
	"errors"
	"fmt"
	"time"

	"fletch/engine"
	"fletch/format/internal/table"
	"fletch/format/source"
	"fletch/internal/base/plan/where"
	"fletch/internal/driver/probe"
)

// Read returns the rows of the latest version of a table. name is the path or the URL of the directory that contains _delta_log. The fields
// of T select columns by their names in that version, as in parquetio.Read.
func Read[T any](job *engine.Job, name string, options ...Option) engine.Dataset[T] {
	o := probe.With(options...)
	return table.Read[T](job, "delta.Read", name, o.open, &o.Options, options)
}

// Option is an option of Read, from this package or from package source.
type Option = source.OptionOf[options]

type options struct {
	table.Options
	version *int64
	asOf    *time.Time
	zone    *time.Location
	probing bool // the command line can't name a zone, so it shows the values as they are
}

// OpenTable is table.Probe, for the users of package probe. name is that of Read.
func (o *options) OpenTable(ctx context.Context, name string) (*probe.Snapshot, error) {
	o.probing = true
	return table.Probe(ctx, name, o.open, &o.Options)
}

// Where reads only the rows that satisfy a comparison, like parquetio.Where. Files that can't match, by their partition values or their
// statistics in the log, are not opened. Strings compare by their bytes, whatever the column's collation.
func Where(column, comparison string, values ...any) Option {
	return source.Own(func(o *options) { o.Where(column, comparison, values) })
}

// Column is a value for Where that names another column: see parquetio.Column.
type Column = where.Column

// AnyOf reads only the rows that match at least one of the conditions, like parquetio.AnyOf.
func AnyOf(conditions ...Option) Option { return combined(true, conditions) }

// AllOf reads only the rows that match all of the conditions, like parquetio.AllOf.
func AllOf(conditions ...Option) Option { return combined(false, conditions) }

func combined(either bool, conditions []Option) Option {
	return source.Own(func(o *options) { o.Combine(either, &probe.With(conditions...).Options, len(conditions)) })
}

// Version reads a version of the table, with the schema that it had then. The first one is 0.
func Version(n int64) Option {
	return source.Own(func(o *options) {
		o.Select(fmt.Sprint("version ", n))
		if o.version = &n; n < 0 {
			o.Err = errors.Join(o.Err, fmt.Errorf("there is no version %d: versions count from 0", n))
		}
	})
}

// AsOf reads the last version that was committed at or before a time. The time of a commit is its in-commit timestamp, or else the time that
// its writer has recorded in it. The modification times of files don't matter.
//
// Without in-commit timestamps, Spark uses those modification times, and may choose a neighbouring version.
func AsOf(t time.Time) Option {
	return source.Own(func(o *options) {
		o.Select("the version as of " + t.UTC().Format(time.RFC3339Nano))
		o.asOf = &t
	})
}

// ReadZone names the time zone of the partition values of the type timestamp that have none, such as "Europe/Berlin",
// "UTC" or "+08:00". Before Delta Lake 3.3, Spark writes them in its spark.sql.session.timeZone. Without this option, a
// job that reads or tests such values fails before any task runs.
//
// The zone does not apply to dates, to timestamp_ntz, or to values that have a zone. Two more kinds of value need no
// option. Those of delta-rs mean UTC, and are recognized unless the job names a zone. Fletch records the meaning of its
// own in a tag of each file. fletch head and fletch schema show local times as UTC, and say so.
//
// When the clocks are set back, one local time stands for two times, and Spark puts the rows of both into one
// partition. Fletch reads them as the earlier time, as Spark does, and warns. [ReplacePartitions] fails if it would
// replace only one of the two.
func ReadZone(name string) Option {
	return source.Own(func(o *options) {
		zone, err := loadZone(name)
		o.zone, o.Settings, o.Err = zone, " zone "+name, errors.Join(o.Err, err)
	})
}

// OnlyNewRows reads only the rows that were appended since the job's last run, up to the selected version. The first run reads all rows. The
// job's outputs store the position, as for source.OnlyNewFiles.
//
// The job fails if a commit in between has changed or deleted rows, or is no longer in the log. A compaction is no change.
// If another job has redone rows that this one has read, it stops, and names its own runs to redo.
func OnlyNewRows() Option { return source.Own(func(o *options) { o.OnlyNew = true }) }

// SkipChanges makes OnlyNewRows ignore the commits that change or delete rows, including the rows that these add, with a warning.
// A redo of rows that earlier runs have read is such a commit.
func SkipChanges() Option { return source.Own(func(o *options) { o.SkipChanges = true }) }

// AllowMismatch reads, with a warning, a local data file whose size is not the committed one. Rows may be missing or
// changed then. Without it, the job fails.
//
// The file must have no deleted positions.
func AllowMismatch() Option { return source.Own(func(o *options) { o.AllowMismatch = true }) }
