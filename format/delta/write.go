package delta

import (
	"fletch/engine"
	"fletch/format/internal/tablesink"
	"fletch/format/sink"
)

const writeOp = "delta.Write"

// Write appends the records to the table in a directory, in one commit. Fields find their columns by name, and the rows are partitioned as
// the table says. The options are Create, ReplacePartitions, and from package sink, Replace, By, FileSize and Natural.
// See docs/reference/tables.md#writing.
func Write[T any](in engine.Dataset[T], name string, options ...sink.Option) {
	format := func(name string) tablesink.Format { return destination(name) }
	tablesink.Write(in, tablesink.Target{Op: writeOp, Name: name, Format: format}, options)
}

// Create makes the table if it does not exist, with a column for each field. sink.By names its partition columns.
func Create() sink.Option { return sink.Own(writeOp, tablesink.CreateOption) }

// ReplacePartitions removes the earlier rows of each partition for which the job has a record.
func ReplacePartitions() sink.Option { return sink.Own(writeOp, tablesink.PartitionsOption) }
