package exec

import (
	"errors"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/engine/budget"
)

// ProbeRight returns the stream that looks up left records in the right input, which the stage reads as a side input. It cannot
// pass on right records without a match, as each task sees only a part of the left input.
func (j *Join[K, V, W]) ProbeRight(t *Task, right int) Stream {
	l := newLookupJoin(t, j.Node, right, j.Keyer(), j.Right, j.Left, j.buildRight())
	l.run = func(right, left Source) (bool, error) { return j.run(t, left, right) }
	return collect(t, t.blamedRows(), l.join, l.finish)
}

// ProbeLeft returns the stream that looks up right records in the left input. It cannot pass on left records, only pairs and
// right records without a match.
func (j *Join[K, V, W]) ProbeLeft(t *Task, left int) Stream {
	l := newLookupJoin(t, j.Node, left, j.Keyer(), j.Left, j.Right, j.buildLeft())
	l.run = func(left, right Source) (bool, error) { return j.run(t, left, right) }
	return collect(t, t.blamedRows(), l.join, l.finish)
}

// lookupJoin joins records that stream with a table of a whole side input, which all attempts at the stage share. If there is no
// memory for the table, the records are spilled in buckets that match the partitions of the side input. At the end of the run,
// each bucket is joined with its partitions, as two inputs of a partition are.
type lookupJoin[K, B, P any] struct {
	task  *Task
	node  int
	side  int // the exchange that is the side input
	keyer *batch.Keyer[K]
	build *batch.Codec[batch.KV[K, B]]
	probe *batch.Codec[batch.KV[K, P]]
	out   joinOutputs[K, B, P]
	run   func(build, probe Source) (more bool, err error)

	begun    bool
	table    *hashJoin[K, B, P] // nil if there is no memory for it
	spiller  *encoder           // passes the records to splitter if there is no table
	splitter *joinSplitter
}

func newLookupJoin[K, B, P any](
	t *Task, node, side int, keyer *batch.Keyer[K], build *batch.Codec[batch.KV[K, B]], probe *batch.Codec[batch.KV[K, P]], out joinOutputs[K, B, P],
) *lookupJoin[K, B, P] {
	return &lookupJoin[K, B, P]{task: t, node: node, side: side, keyer: keyer, build: build, probe: probe, out: out}
}

// join joins a vector of records, or spills them. It returns false if no more are wanted.
func (l *lookupJoin[K, B, P]) join(recs []batch.KV[K, P]) bool {
	row := l.task.enterMany(l.node)
	l.begin()
	more := true
	if l.table != nil {
		more = l.table.probe(recs)
	} else {
		for i := range recs {
			l.spiller.add(unsafe.Pointer(&recs[i]))
		}
	}
	l.task.row = row
	return more
}

// begin gets the table before the first record, unless an earlier run has done so.
func (l *lookupJoin[K, B, P]) begin() {
	if l.begun {
		return
	}
	l.begun = true
	known, ok := l.task.sideCache[l.node]
	if ok {
		l.table = known.(*hashJoin[K, B, P])
	} else {
		table, err := l.getTable()
		l.task.check(l.task.withOperator(err))
		l.task.cacheSide(l.node, table)
		l.table = table
	}
	l.task.op = l.node
	if l.table != nil {
		l.table.out = l.out
		return
	}
	t, typ := l.task, typeOf(l.probe)
	s, err := newJoinSplitter(t, typ, l.keyer.Rows(), bucketing{partitions: t.Partitions(l.side)}, new(joinBucketSet))
	t.check(t.withOperator(err))
	t.atEnd = append(t.atEnd, s.held.clear)
	// The task's allocator takes the memory of the batches. They get little, as a stage may have several such joins.
	room := t.Share.Sure() / 8
	l.splitter, l.spiller = s, newInnerEncoder(t, l.node, typ, spillBytes, func(rec arrow.Record) error { return s.add(rec, room) })
	l.spiller.flushOnLoaded()
}

// getTable returns the attempt's own view of the table, or nil if there is no memory for the table.
func (l *lookupJoin[K, B, P]) getTable() (*hashJoin[K, B, P], error) {
	t := l.task
	made, err := t.Tables.get(t, tableID{l.node, t.Writers(l.side)}, func(memory *budget.Common) (any, error) { return l.makeTable(memory) })
	if made == nil && err == nil && t.Search != nil {
		// A search needs records to fail one at a time, which spilled records don't. Few operators compete for memory in a search.
		made, err = l.makeTable(t.Share)
	}
	if made == nil || err != nil {
		return nil, err
	}
	return newLookup(t, l.keyer, made.(*lookupTable[K, B]), l.out)
}

// makeTable makes the table of the side input. It returns nil if there is no memory for it.
func (l *lookupJoin[K, B, P]) makeTable(memory inputMemory) (table any, err error) {
	src, err := l.task.SideInput(l.side, 0, l.task.Partitions(l.side))
	if err != nil {
		return nil, err
	}
	defer func() {
		if err = errors.Join(err, src.Close()); err != nil {
			table = nil
		}
	}()
	in := &joinInput{task: l.task, memory: memory, src: src}
	defer func() {
		if table != nil {
			in.taken = 0 // the table keeps it
		}
		in.release()
	}()
	for !in.ended {
		if granted, err := in.fill(); err != nil || !granted {
			return nil, err
		}
	}
	defer l.task.uncountRows()()
	return makeLookupTable(l.task, l.keyer, in, l.build)
}

// finish joins the records that were spilled.
func (l *lookupJoin[K, B, P]) finish() error {
	if l.spiller == nil {
		return nil
	}
	l.task.enterMany(l.node)
	if err := l.spiller.finish(); err != nil {
		return err
	}
	if err := l.splitter.spill(); err != nil {
		return err
	}
	for bucket := range lookupBuckets {
		if more, err := l.joinSpilled(bucket); err != nil || !more {
			return err
		}
	}
	return nil
}

// joinSpilled joins the records of one bucket, and deletes them. It returns false if no more results are wanted.
func (l *lookupJoin[K, B, P]) joinSpilled(bucket int) (more bool, err error) {
	spilled, by := &l.splitter.to[bucket], &l.splitter.by
	if spilled.rows == 0 {
		return true, nil
	}
	defer spilled.drop()
	l.task.Share.Must(spilled.readBytes)
	defer l.task.Share.Give(spilled.readBytes)
	probe := spilled.open()
	defer probe.Close()
	build, err := l.task.SideInput(l.side, by.first(bucket), by.first(bucket+1))
	if err != nil {
		return false, err
	}
	defer build.Close()
	defer l.task.uncountRows()()
	return l.run(build, probe)
}

// uncountRows returns a function that subtracts the rows that were counted since. These are rows of a side input, which do not
// count, and rows that were counted before they were spilled.
func (t *Task) uncountRows() (restore func()) {
	rows := t.metrics.RowsIn
	return func() {
		t.Progress.Rows.Add(rows - t.metrics.RowsIn)
		t.metrics.RowsIn = rows
	}
}
