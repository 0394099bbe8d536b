package sequence

import (
	"errors"
	"io"
	"slices"
	"sort"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
)

// Sequence is an exchange whose rows are counted. It is the root of the stages that use it.
type Sequence struct {
	Exchange  int
	Counts    int        // a side input of these stages
	CountType *exec.Type // of Count
}

// index says where the partitions are in the sequence.
type index struct {
	starts []int64 // the position of each partition's first row, and last the number of all rows
	bytes  int64
}

func (x *index) rows() int64 { return x.starts[len(x.starts)-1] }

// partition returns the partition that has a row.
func (x *index) partition(position int64) int {
	after, _ := slices.BinarySearch(x.starts, position+1)
	return after - 1
}

func (s *Sequence) index(t *exec.Task) *index {
	x := &index{starts: make([]int64, t.Partitions(s.Exchange)+1)}
	counts := exec.ReadSideInput(t, s.Counts, s.CountType)
	for _, c := range unsafe.Slice((*Count)(counts.First), counts.Len) {
		x.starts[c.Partition+1] += c.Rows
		x.bytes += c.Bytes
	}
	for p := 1; p < len(x.starts); p++ {
		x.starts[p] += x.starts[p-1]
	}
	return x
}

// ranges divide a sequence into n ranges of rows, at least one. The first starts at zero, and no range starts after the last row.
type ranges struct {
	n     int
	start func(i int) int64 // it never decreases
}

// every returns ranges of a length. The last one may be shorter.
func every(length, rows int64) ranges {
	return ranges{int(max(rows-1, 0)/length + 1), func(i int) int64 { return int64(i) * length }}
}

// batches calls its argument with the batches of one range. They depend only on the range's rows.
type batches func(func(arrow.Record) error) error

// scan calls f for each range that starts in the partitions of the current run. The exchange must also be a side input of the stage.
func (s *Sequence) scan(t *exec.Task, x *index, all ranges, f func(batches) error) (err error) {
	before := func(partition int) int { // the number of ranges that earlier partitions have
		if x.rows() == 0 && partition > 0 {
			return all.n
		}
		return sort.Search(all.n, func(i int) bool { return all.start(i) >= x.starts[partition] })
	}
	start := func(i int) int64 {
		if i == all.n {
			return x.rows()
		}
		return all.start(i)
	}
	first, end := before(t.Ordinal), before(t.OrdinalEnd)
	c := &cursor{task: t, position: start(first)}
	if start(first) < start(end) {
		lo := x.partition(start(first))
		if c.source, err = t.ReadRoot(lo, x.partition(start(end)-1)+1); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, c.close()) }()
		c.position = x.starts[lo]
		err = c.advance(start(first), func(arrow.Record) error { return nil })
	}
	for i := first; i < end && err == nil; i++ {
		err = f(func(out func(arrow.Record) error) error {
			counted := func(rec arrow.Record) error {
				t.CountRows(int(rec.NumRows()))
				return out(rec)
			}
			return exec.Rebatch(t, t.Program()[s.Exchange].Moved, false, counted, func(add func(arrow.Record) error) error { return c.advance(start(i+1), add) })
		})
	}
	return err
}

// cursor reads a sequence from some position on.
type cursor struct {
	task     *exec.Task
	source   exec.Source
	batch    arrow.Record // nil if the next row is in the next batch
	row      int64        // the next one, in batch
	position int64        // of that row
}

var errMiscounted = errors.New("the partitions have fewer records than were counted")

// advance calls f with the rows up to a position.
func (c *cursor) advance(end int64, f func(arrow.Record) error) error {
	for c.position < end {
		if c.batch == nil {
			next, err := c.task.NextBatch(c.source)
			if err == io.EOF { //nolint:errorlint // see exec.Source
				return errMiscounted
			}
			if err != nil {
				return err
			}
			c.batch, c.row = next, 0
		}
		n := min(c.batch.NumRows()-c.row, end-c.position)
		some := c.batch.NewSlice(c.row, c.row+n)
		err := f(some)
		if some.Release(); err != nil {
			return err
		}
		if c.row, c.position = c.row+n, c.position+n; c.row == c.batch.NumRows() {
			c.batch.Release()
			c.batch = nil
		}
		c.task.MaybeYield()
	}
	return nil
}

func (c *cursor) close() error {
	if c.batch != nil {
		c.batch.Release()
	}
	return c.source.Close()
}
