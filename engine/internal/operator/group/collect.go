package group

import (
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/exec/mergesort"
	"fletch/engine/internal/operator/keyed"
	"fletch/engine/internal/operator/spill"
)

// groupCollector collects the records of one input and returns them by key. It keeps them in a groupTable while the task's share
// has room, and spills sorted runs otherwise.
type groupCollector struct {
	task    *exec.Task
	groups  *groupTable
	runs    spill.Runs
	ordered bool             // by key; otherwise by the key's hash and then by key
	earlier *groupCollector  // the other input of a CoGroup, if it was collected before
	batches int64            // taken for the batches in memory and their rows
	last    int64            // the part of it for the batch that is being added
	read    spill.Reading    // reserved
	records mergesort.Cursor // all records, after open
}

func newGroupCollector(t *exec.Task, node int, in *keyed.Side, ordered bool) *groupCollector {
	return &groupCollector{
		task: t, ordered: ordered, groups: newGroupTable(t, node, in), runs: spill.NewRuns(t, node, in.Type, keyed.Order(node, in.RowKeyer.Clone(), ordered), nil),
	}
}

// collect adds all records of src.
func (g *groupCollector) collect(src exec.Source) error {
	return g.task.EachBatch(src, func(rec arrow.Record) error {
		defer func() { g.last = 0 }()
		return g.groups.add(rec, func(from int) {
			if from == 0 {
				g.task.AbortOn(g.takeBatch(rec))
			}
			g.task.AbortOn(g.takeKeys(from))
		})
	})
}

// takeBatch takes the memory of the batch that is being added, and of its rows without their keys.
func (g *groupCollector) takeBatch(rec arrow.Record) error {
	bytes := batch.SizeOf(rec) + exec.BatchOverhead + rec.NumRows()*g.groups.rowBytes()
	for {
		granted, err := g.task.Grant(bytes, g.maxHeld())
		if err != nil {
			return err
		}
		if granted {
			g.batches += bytes
			g.last = bytes
			return nil
		}
		if err := g.spillLarger(0); err != nil {
			return err
		}
	}
}

// takeKeys makes room in the table for the next keys of the last batch. The argument from is their first row.
func (g *groupCollector) takeKeys(from int) error {
	table, keys := g.groups.table, &g.groups.vector
	for !table.Reserve(keys) {
		var err error
		if held := g.maxHeld(); held > 0 && !g.task.SmallRun(held+table.Missing(keys)) {
			err = g.spillLarger(from)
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
	if len(g.groups.group) == 0 {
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

// spillLarger spills the input that holds more memory. Of this input, the last batch is kept from a given row on.
func (g *groupCollector) spillLarger(from int) error {
	if g.earlier != nil && g.earlier.held() > g.held() {
		return g.earlier.spillRest()
	}
	return g.spill(true, from)
}

// spill writes the rows in memory as a run and releases them. If the last batch is still being added, it is kept from a given row
// on.
func (g *groupCollector) spill(adding bool, from int) error {
	if len(g.groups.group) > 0 {
		c := g.sorted()
		err := g.runs.Spill(func(add func(rec unsafe.Pointer)) {
			for c.advance() {
				add(c.Record())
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
	g.groups.clear(adding, from)
	g.groups.table.Clear()
	g.task.Share.Give(g.batches - kept)
	g.batches = kept
	return nil
}

// sorted returns the cursor over the records in memory.
func (g *groupCollector) sorted() *groupTableCursor {
	g.groups.arrange()
	return newGroupTableCursor(g.groups, g.groups.table.Sort(!g.ordered, g.task.MaybeYield))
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
	err := g.spill(false, 0)
	g.groups.table.Release()
	return err
}

// open returns the groups of all records. The memory for reading them has been reserved.
func (g *groupCollector) open() (*groupStream, error) {
	var held []mergesort.Cursor
	if len(g.groups.group) > 0 {
		held = append(held, g.sorted())
	}
	read := g.read
	g.read = spill.Reading{}
	open, err := g.runs.OpenRead(read)
	if err != nil {
		return nil, err
	}
	open = append(open, held...)
	if g.records = mergesort.NewMerger(open); len(open) == 1 {
		g.records = open[0]
	}
	return newGroupStream(g.task, g.groups.typ, g.records, nil)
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
