package iceberg

import (
	"golang.org/x/sync/semaphore"

	"fletch/engine"
	"fletch/format/iceberg/internal/catalog"
	"fletch/format/internal/tablesink"
	"fletch/format/sink"
)

const writeOp = "iceberg.Write"

// Write appends the records to a table of format version 2, such as sales.orders, in one commit. catalogURL is as for
// Catalog. Fields find their columns by name, and the rows are partitioned as the table says. The options are Create,
// ReplacePartitions, and from package sink, Replace, By, FileSize and Natural. These and the data files are as in
// delta.Write.
//
// Columns outside lists and maps get the statistics that the properties write.metadata.metrics.* ask for. By default,
// the first 100 get truncate(64), and the rest counts. With max-inferred-column-defaults, that many get truncate(64),
// and the rest none. The columns of the sort order get bounds unless their own mode forbids it. A column has no bounds
// in a file where it has a NaN, or where a bound would exceed 4 KiB.
//
// The state of runs is in the property fletch.state.* or, above 48 KiB, in data/_fletch, with a copy in
// metadata/_fletch. The latter also has the older entries of the ledger. Without these, consumed files stay consumed,
// but moving one stops the job. Trino's maintenance removes old files from data/_fletch, but by its source code keeps
// the others.
func Write[T any](in engine.Dataset[T], catalogURL, name string, options ...sink.Option) {
	tablesink.Write(in, target(catalogURL, name), options)
}

func target(catalogURL, name string) tablesink.Target {
	t, err := catalog.Parse(catalogURL, name)
	if err != nil {
		return tablesink.Target{Op: writeOp, Name: "a table", Err: err}
	}
	d := &destination{table: t, locating: semaphore.NewWeighted(1)}
	return tablesink.Target{
		Op:     writeOp,
		Name:   t.Name(),
		Format: func(string) tablesink.Format { return d },
		Within: "/data",
		// Trino, Presto and StarRocks recognise orphans by their base names, and always keep this one.
		Shelter: tablesink.Shelter{Within: "/metadata", BaseName: hintFile},
	}
}

// Create makes the table and its namespace if they don't exist, with a column for each field. sink.By names its partition fields: columns, or transforms such
// as "year(at)", "month(at)", "day(at)", "hour(at)", "bucket(16, id)" and "truncate(4, name)".
//
// The catalog chooses the table's location. If it refuses, as Glue does, the table's name is appended to the
// namespace's location. So in Glue, create the database with a location first.
//
// It never alters an existing table. It acts before any task runs, so a failed job leaves an empty table.
func Create() sink.Option { return sink.Own(writeOp, tablesink.CreateOption) }

// ReplacePartitions is [sink.ReplacePartitions].
func ReplacePartitions() sink.Option { return sink.ReplacePartitions() }
