package engine

import (
	"errors"
	"reflect"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/sorting"
	"fletch/fault"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// toPartitions is a partitioned write: records with the same values in some columns go to one directory, such as country=DE.
//
// It first shuffles the records by directory, which is an additional first column. So a task has one file open at a
// time, whatever the number of directories, and a directory gets its files from one task, not one from each. The price
// is a shuffle of all records. They stay in columns from there on.
func (in dataset) toPartitions(typ reflect.Type, sink anySink, suffix string) {
	shuffle := plan.Shuffle{Partitioning: plan.ByHash, Ordered: true}
	together := in.exchange(sink.Op+suffix, typ, plan.UsesOrder, shuffle, nil)
	x, records := together.op(), together.columns(sink.Codec).Checked(sink.Check)
	if records != nil {
		files := FileColumns(records.Schema(), sink.Location.By)
		x.Moved = arrow.NewSchema(append([]arrow.Field{{Name: "directory", Type: arrow.BinaryTypes.String}}, files.Fields()...), nil)
		if !sink.Location.Table {
			sink.Err = errors.Join(sink.Err, records.Codec().CheckDirectories(sink.Location.By))
		}
	}
	x.Write = func(t *exec.Task, port exec.Port, partitions int) exec.Stream {
		if sink.Location.Table { // its partitions are known only at run time: see exec.Connector.Route
			return x.WriteOrCheck(t, port, records)
		}
		out := &directoryPort{Port: port, partitions: uint32(partitions), schema: x.Moved, directories: batch.NewDirectories(sink.Location.By)}
		return exec.Sink(t, x.ID, out, records)
	}
	x.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error {
		return exec.Rebatch(t, x.Moved, true, to.Batches, func(add func(arrow.Record) error) error {
			return sorting.GroupByDirectory(t, src, x.Moved, records.Codec(), add)
		})
	}
	together.toBatches(typ, sink)
}

// toBatches writes the output of an exchange that emits batches instead of records, and returns the sink.
func (in dataset) toBatches(typ reflect.Type, sink anySink) dataset {
	out := in.toParts(typ, sink)
	out.op().Write = func(t *exec.Task, port exec.Port, _ int) exec.Stream { return exec.WriteBatches(t, out.node, port) }
	return out
}

// FileColumns returns the schema of the files of a partitioned write: all columns except those in by, whose values are in the directory
// names.
func FileColumns(all *arrow.Schema, by []string) *arrow.Schema {
	if len(by) == 0 {
		return all
	}
	return arrow.NewSchema(slices.DeleteFunc(slices.Clone(all.Fields()), func(f arrow.Field) bool { return slices.Contains(by, f.Name) }), nil)
}

// directoryPort replaces the partition columns by one column with the name of each row's directory, and partitions the rows by that name.
type directoryPort struct {
	exec.Port
	partitions  uint32
	schema      *arrow.Schema
	directories *batch.Directories
	parts       []uint32
}

func (p *directoryPort) Write(rec arrow.Record, _ []uint32) error {
	offsets, names := make([]int32, 1, rec.NumRows()+1), []byte(nil)
	p.parts = p.parts[:0]
	err := p.directories.Of(rec, func(d *batch.Directory) {
		names = append(names, d.Name...)
		offsets = append(offsets, int32(len(names)))
		p.parts = append(p.parts, batch.Partition(d.Hash, int(p.partitions)))
	})
	if err != nil {
		return fault.WithClass(fault.User, err)
	}
	data := array.NewData(arrow.BinaryTypes.String, int(rec.NumRows()),
		[]*memory.Buffer{nil, memory.NewBufferBytes(arrow.Int32Traits.CastToBytes(offsets)), memory.NewBufferBytes(names)}, nil, 0, 0)
	columns := []arrow.Array{array.NewStringData(data)}
	for _, f := range p.schema.Fields()[1:] {
		columns = append(columns, rec.Column(rec.Schema().FieldIndices(f.Name)[0]))
	}
	out := array.NewRecord(p.schema, columns, rec.NumRows())
	defer out.Release()
	return p.Port.Write(out, p.parts)
}
