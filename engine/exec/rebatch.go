package exec

import (
	"sort"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/engine/batch/gather"
)

const (
	rebatchRows  = 16 << 10
	rebatchBytes = 4 * BatchBytes // the builder, with room to grow, and the batch that is taken from it
)

// Rebatch calls pull, and passes the rows that it adds to out, in batches that end at rebatchRows or with the row that reaches BatchBytes.
// Files show where batches end, and the ends of a shuffle's batches depend on memory and tasks. With directories, the first column of an added
// batch names the directory of all its rows, and a batch also ends with its directory.
func Rebatch(t *Task, schema *arrow.Schema, directories bool, out func(arrow.Record) error, pull func(add func(arrow.Record) error) error) error {
	builder, err := gather.NewBuilder(schema)
	if err != nil {
		return err
	}
	t.Share.Must(rebatchBytes)
	defer t.Share.Give(rebatchBytes)
	r := rebatcher{task: t, directories: directories, out: out, source: gather.NewSource(schema), builder: builder}
	if err := pull(r.add); err != nil {
		return err
	}
	return r.flush()
}

type rebatcher struct {
	task        *Task
	directories bool
	out         func(arrow.Record) error
	source      *gather.Source
	builder     *gather.Builder
	directory   string   // of the builder's rows
	rows        []uint32 // scratch
}

func (r *rebatcher) add(rec arrow.Record) error {
	err := r.source.Reset(rec)
	if err == nil && r.directories && rec.NumRows() > 0 {
		if name := rec.Column(0).(*array.String).Value(0); name != r.directory {
			r.directory, err = strings.Clone(name), r.flush()
		}
	}
	for lo, rows := 0, int(rec.NumRows()); lo < rows && err == nil; {
		room, most := BatchBytes-r.builder.RowBytes(), min(rows-lo, rebatchRows-r.builder.Rows())
		n := sort.Search(most, func(n int) bool { return r.source.RowBytes(lo, lo+n) >= room })
		r.rows = r.rows[:0]
		for i := range n {
			r.rows = append(r.rows, uint32(lo+i))
		}
		r.builder.Append(r.source, r.rows)
		if lo += n; r.builder.Rows() == rebatchRows || r.builder.RowBytes() >= BatchBytes {
			err = r.flush()
		}
	}
	return err
}

func (r *rebatcher) flush() error {
	if r.builder.Rows() == 0 {
		return nil
	}
	large := max(0, r.builder.Bytes()-BatchBytes) // the last row may have any size
	r.task.Share.Must(large)
	defer r.task.Share.Give(large)
	rec := r.builder.Take(rebatchBytes - BatchBytes)
	defer rec.Release()
	return r.out(rec)
}
