package delta

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"fletch/engine"
	"fletch/format/internal/tablesink"
	"fletch/format/sink"
	"fletch/internal/base/files/fileref"
)

const writeOp = "delta.Write"

// Write appends the records to the table in a directory, in one commit. Fields find their columns by name, and the rows
// are partitioned as the table says. The options are Create, ReplacePartitions, WriteZone, and from package sink,
// Replace, By, FileSize and Natural. For an existing table, omit sink.By or repeat the table's partitioning. Two
// outputs of one job can't replace the same rows: use engine.Union.
//
// The files are Parquet with zstd, all in one directory. A task begins another one at 256 MiB, or at sink.FileSize. The
// first 32 columns outside lists and maps get statistics (delta.dataSkippingNumIndexedCols), with up to 64 characters
// for the bounds of strings, and no bounds in a file where the column has a NaN.
//
// Every tenth commit writes a checkpoint (delta.checkpointInterval), unless the table uses V2 checkpoints or statistics
// as structs. Such a table gets checkpoints only from other writers.
func Write[T any](in engine.Dataset[T], name string, options ...sink.Option) {
	tablesink.Write(in, target(name, options), options)
}

func target(name string, options []sink.Option) tablesink.Target {
	to := tablesink.Target{Op: writeOp, Name: name, Shelter: tablesink.Shelter{Within: logDir}}
	if path, ok := fileref.LocalPath(name); ok && !strings.HasPrefix(name, "file://") {
		to.Name = "file://" + path // Spark's file:/a would pass for a relative path
	}
	var zone *time.Location
	for _, option := range sink.Given(writeOp, options...) {
		var given string
		if _, other := fmt.Sscanf(option, writeZone+"(%q)", &given); other == nil {
			zone, to.Err = loadZone(given)
		}
	}
	var destinations sync.Map // by name, so that the steps of a job share a cache
	to.Format = func(name string) tablesink.Format {
		d, _ := destinations.LoadOrStore(name, &destination{name: name, zone: zone})
		return d.(*destination)
	}
	return to
}

// Create makes the table if it does not exist, with a column for each field. sink.By names its partition columns.
// It never alters an existing table. It acts before any task runs, so a failed job leaves an empty table.
func Create() sink.Option { return sink.Own(writeOp, tablesink.CreateOption) }

// ReplacePartitions is [sink.ReplacePartitions].
func ReplacePartitions() sink.Option { return sink.ReplacePartitions() }

// WriteZone is ReadZone for Write, which fails without it if Spark writes the table's partition values in local time.
// New values are written in that time too, so that Spark's dynamic overwrite finds them. delta-rs and other engines
// take such values for UTC, so use it only for tables that Spark writes.
//
// If the table's Spark writes UTC, so does Fletch, even with this option. [ReplacePartitions] needs the option while
// the table has any local time. Floats in partition values are spelled as in Java 19 and later. Earlier versions give a
// few large numbers more digits, such as 2.0E23.
func WriteZone(name string) sink.Option {
	return sink.Own(writeOp, fmt.Sprintf("%s(%q)", writeZone, name))
}
