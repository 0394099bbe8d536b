package group

import (
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/held"
	"fletch/engine/internal/operator/keyed"
	"fletch/engine/internal/operator/spill"
	"fletch/internal/base/data/mergesort"
)

// groupCollector collects the records of one input and returns them by key. It keeps them in a groupTable while the task's share
// has room, and spills sorted runs otherwise.
type groupCollector struct {
	task    *exec.Task
	groups  *groupTable
	runs    spill.Runs
	ordered bool             // by key; otherwise by the key's hash and then by key
	prefix  exec.SortKey     // see mergeCursor
	earlier *groupCollector  // the other input of a CoGroup, if it was collected before
	batches int64            // taken for the batches in memory and their rows
	last    int64            // the part of it for the batch that is being added
	read    spill.Reading    // reserved
	records mergesort.Cursor // the merge of the runs, after open
}

// newGroupCollector returns an empty collector. Unless order is zero, it sorts the values of each key.
func newGroupCollector(t *exec.Task, node int, in *keyed.Side, ordered bool, order held.Order) *groupCollector {
	g := &groupCollector{task: t, ordered: ordered, groups: newGroupTable(t, node, in, order)}
	key := keyed.Order(node, in.RowKeyer.Clone(), ordered)
	if order.Key != nil {
		g.ordered, g.prefix = true, in.RowKeyer.AppendPart
		key = func(dst []byte, rec unsafe.Pointer) []byte { return order.Key(g.prefix(dst, rec), rec) }
	}
	g.runs = spill.NewRuns(t, node, in.Type, key, nil)
	return g
}

// maxRows is how many rows are collected before they are spilled in any case. Their numbers have 32 bits.
const maxRows = 1 << 31

// collect adds all records of src.
func (g *groupCollector) collect(src exec.Source) error {
	return g.task.EachBatch(src, func(rec arrow.Record) error {
		defer func() { g.last = 0 }()
		err := g.groups.add(rec, func() {
			g.task.AbortOn(g.takeBatch())
			g.task.AbortOn(g.takeKeys())
		})
		if err == nil {
			err = g.takeBatch()
		}
		if err == nil && g.groups.rows >= maxRows {
			err = g.spill(false)
		}
		return err
	})
}

// takeBatch takes the memory of the batch that is being added, as far as that is known and has not been taken.
func (g *groupCollector) takeBatch() error {
	for bytes := g.groups.lastBytes() - g.last; bytes > 0; {
		granted, err := g.task.Grant(bytes, g.maxHeld())
		if err != nil {
			return err
		}
		if granted {
			g.batches += bytes
			g.last += bytes
			return nil
		}
		if err := g.spillLarger(); err != nil {
			return err
		}
	}
	return nil
}

// takeKeys makes room in the table for the next keys of the last batch.
func (g *groupCollector) takeKeys() error {
	table, keys := g.groups.table, &g.groups.keys
	for !table.Reserve(keys) {
		var err error
		if bytes := g.maxHeld(); bytes > 0 && !g.task.SmallRun(bytes+table.Missing(keys)) {
			err = g.spillLarger()
		} else {
			err = keyed.AwaitReserve(g.task, table, keys)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// held returns the memory that spilling releases.
func (g *groupCollector) held() int64 {
	if g.groups.rows == 0 {
		return 0
	}
	return g.batches - g.last + g.groups.table.Bytes()
}

// maxHeld returns the held memory of the larger input.
func (g *groupCollector) maxHeld() int64 {
	if g.earlier == nil {
		return g.held()
	}
	return max(g.held(), g.earlier.held())
}

// spillLarger spills the input that holds more memory. Of this input, the last batch is kept.
// It empties a combiner instead if one still holds the results of earlier partitions, because that costs less.
func (g *groupCollector) spillLarger() error {
	if g.task.EmptyLargest(nil) {
		return nil
	}
	if g.earlier != nil && g.earlier.held() > g.held() {
		return g.earlier.spillRest()
	}
	return g.spill(true)
}

// spill writes the rows in memory as a run and releases them. If the last batch is still being added, it is kept.
func (g *groupCollector) spill(adding bool) error {
	if g.groups.rows > 0 {
		c := newTableCursor(g.groups, g.ordered)
		err := g.runs.Spill(func(add func(rec unsafe.Pointer)) {
			for recs := c.fetch(); len(recs) > 0; recs = c.fetch() {
				for _, rec := range recs {
					add(rec)
				}
			}
		})
		if err != nil {
			return err
		}
	}
	kept := int64(0)
	if adding {
		kept = g.last
	}
	g.groups.clear(adding)
	g.groups.table.Clear()
	g.task.Share.Give(g.batches - kept)
	g.batches = kept
	return nil
}

// reserveReading takes the memory for reading the runs of several inputs at the same time. If the share refuses, it spills the
// records in memory too. It does so before any group is fed, as downstream operators may take the rest of the share afterwards.
func reserveReading(t *exec.Task, inputs ...*groupCollector) error {
	bytes := int64(0)
	for _, in := range inputs {
		r := in.runs.Reading()
		bytes += r.Bytes()
	}
	if bytes == 0 || t.Share.Take(bytes) {
		for _, in := range inputs {
			in.read = in.runs.Reading()
		}
		return nil
	}
	reads := make([]*spill.Reading, len(inputs))
	for i, in := range inputs {
		if err := in.spillRest(); err != nil {
			return err
		}
		reads[i] = new(in.runs.Reading())
	}
	if err := spill.AwaitReading(t, reads...); err != nil {
		return err
	}
	for i, in := range inputs {
		in.read = *reads[i]
	}
	return nil
}

// spillRest spills what is in memory after the last record.
func (g *groupCollector) spillRest() error {
	err := g.spill(false)
	g.groups.table.Release()
	return err
}

// open returns the groups of all records. The memory for reading them has been reserved. With anyOrder, keys
// are sorted only if runs have to be merged.
func (g *groupCollector) open(anyOrder bool) (groupCursor, error) {
	if len(g.runs.All) == 0 && g.groups.rows > 0 {
		return newTableCursor(g.groups, g.ordered && !anyOrder), nil
	}
	var inMemory []mergesort.Cursor
	if g.groups.rows > 0 {
		inMemory = append(inMemory, held.NewCursor(newTableCursor(g.groups, g.ordered).fetch, g.runs.Key))
	}
	read := g.read
	g.read = spill.Reading{}
	open, err := g.runs.OpenRead(read)
	if err != nil {
		return nil, err
	}
	open = append(open, inMemory...)
	if g.records = mergesort.NewMerger(open); len(open) == 1 {
		g.records = open[0]
	}
	return newMergeCursor(g.task, g.records, g.prefix)
}

// drop deletes what was spilled. No more groups are read.
func (g *groupCollector) drop() {
	g.close()
	g.runs.Drop()
}

func (g *groupCollector) close() {
	if g.records != nil {
		g.records.Close()
	}
}

// release gives back all memory.
func (g *groupCollector) release() {
	g.close()
	g.groups.release()
	g.task.Share.Give(g.batches + g.read.Bytes())
	g.batches, g.read = 0, spill.Reading{}
}
