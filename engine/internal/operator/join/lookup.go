package join

import (
	"errors"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/keyed"
	"fletch/engine/internal/operator/spill"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/diag/tally"
)

// Probe returns the stream that looks up the records of one input in the other input, which the stage reads as a side input. That must be
// one of Lookups.
func (j *Operator) Probe(t *exec.Task, input int, to exec.Stream) exec.Stream {
	l := &lookupJoin{task: t, join: j, side: 1 - input, exchange: t.Program()[j.Node].Inputs[1-input], to: to}
	l.out = exec.NewOutput(t, j.Node, j.Out, j.results(t, to))
	return j.receive(t, input, exec.Stream{Consume: l.consume, Finish: l.finish, Wants: l.wants})
}

// lookupJoin joins records that stream with a table of a whole side input, which all attempts at the stage share. If there is no
// memory for the table, the records are spilled in buckets that match the partitions of the side input. At the end of the run,
// each bucket is joined with its partitions, as two inputs of a partition are.
type lookupJoin struct {
	task     *exec.Task
	join     *Operator
	side     int // of the table
	exchange int // the side input
	to       exec.Stream
	out      *exec.Output

	// After begin, there is a prober or a spiller.
	prober   *prober
	spiller  *exec.Encoder // passes the records to splitter
	splitter *joinSplitter
}

// consume joins a vector of records, or spills them. It returns false if no more are wanted.
func (l *lookupJoin) consume(v exec.Vector) bool {
	if l.begin(); l.prober != nil {
		return l.prober.probe(v)
	}
	for i := range v.Rows {
		l.spiller.AddInput(l.join.In[1-l.side].Type.Values(v.First).At(i))
	}
	return true
}

// wants returns the keys of the table, unless records without a match make results.
func (l *lookupJoin) wants() (all []exec.Wanted) {
	if l.join.Result == nil && l.to.Wants != nil { // the records pass through unchanged
		all = l.to.Wants()
	}
	if in := l.join.In[1-l.side]; len(in.Parts) > 0 && !l.join.Alone[1-l.side] {
		l.begin()
		streamed := l.task.Program()[l.join.Node].Inputs[1-l.side]
		for i := 0; l.prober != nil && i < len(l.prober.sets); i++ {
			wanted := in.Wanted(in.Parts[i], l.prober.sets[i])
			wanted.Dropped = l.task.CountOf(tally.Key{Kind: tally.JoinDropped, Node: streamed, By: l.exchange})
			all = append(all, wanted)
		}
	}
	return all
}

// begin gets the table before its first use, unless an earlier run has done so.
func (l *lookupJoin) begin() {
	if l.prober != nil || l.spiller != nil {
		return
	}
	t, node := l.task, l.join.Node
	defer t.Aside(node)()
	table := exec.CachedSide(t, node, l.exchange, func() *joinTable {
		made, err := l.getTable()
		t.AbortOn(t.WithOperator(err))
		table, _ := made.(*joinTable) // nil without memory
		return table
	})
	if table != nil {
		p, err := l.join.newProber(t, table, l.out)
		t.AbortOn(t.WithOperator(err))
		p.entries = keyed.NewEntryCache(t, p.in.Fields, func(k *batch.RowKeyer) *batch.RowKeyer { return new(k.Compact()) })
		l.prober, p.keyNode = p, t.Program()[node].Inputs[1-l.side] // as if the records were shuffled
		return
	}
	in := l.join.In[1-l.side]
	s, err := newJoinSplitter(t, in, bucketing{partitions: t.Partitions(l.exchange)}, new(joinBucketSet))
	t.AbortOn(t.WithOperator(err))
	t.AtEnd(s.held.Clear)
	// The task's allocator takes the memory of the batches. They get little, as a stage may have several such joins.
	room := t.Share.Sure() / 8
	l.splitter, l.spiller = s, exec.NewInnerEncoder(t, node, in.Type, spill.RunBatchBytes, func(rec arrow.Record) error { return s.add(rec, room) })
}

// getTable returns a *joinTable, or nil if there is no memory for it.
func (l *lookupJoin) getTable() (any, error) {
	t := l.task
	tables := exec.StateOf[sharedTables](t.Shared)
	made, err := tables.get(t, l.join.Node, l.exchange, l.join.Constant[l.side], l.build)
	if made == nil && err == nil && t.Search != nil {
		// A search needs records to fail one at a time, which spilled records don't. Few operators compete for memory in a search.
		if made, err = l.build(t, newCrew(1), t.Share); errors.Is(err, errNoMemory) {
			return nil, nil
		}
	}
	return made, err
}

// build is the buildTable of a *joinTable. It keeps the batches of each range, and indexes them in the order of the partitions.
func (l *lookupJoin) build(t *exec.Task, c *crew, memory inputMemory) (any, error) {
	ranges := make([]*joinInput, c.size)
	for i := range ranges {
		ranges[i] = &joinInput{memory: memory, shared: true, kept: l.join.Constant[l.side]}
		defer ranges[i].release()
	}
	err := c.readRanges(t, l.exchange, func(t *exec.Task, i int, src exec.Source) error {
		ranges[i].task, ranges[i].src = t, src
		return ranges[i].fillAll()
	})
	if err != nil {
		return nil, err
	}
	return l.join.newLastingTable(t, c, l.side, ranges...)
}

// finish joins the records that were spilled.
func (l *lookupJoin) finish() error {
	if l.spiller == nil {
		return nil
	}
	l.task.EnterMany(l.join.Node)
	if err := l.spiller.Finish(); err != nil {
		return err
	}
	if err := l.splitter.spill(); err != nil {
		return err
	}
	for bucket := 0; bucket < lookupBuckets && l.out.More(); bucket++ {
		if err := l.joinSpilled(bucket); err != nil {
			return err
		}
	}
	return nil
}

// joinSpilled joins the records of one bucket, and deletes them.
func (l *lookupJoin) joinSpilled(bucket int) error {
	spilled, by := &l.splitter.to[bucket], &l.splitter.by
	if spilled.rows == 0 {
		return nil
	}
	defer spilled.drop()
	l.task.Share.Must(spilled.readBytes)
	defer l.task.Share.Give(spilled.readBytes)
	var srcs [2]exec.Source
	srcs[1-l.side] = spilled.open()
	defer srcs[1-l.side].Close()
	var err error
	if srcs[l.side], err = l.task.SideInput(l.exchange, by.first(bucket), by.first(bucket+1)); err != nil {
		return err
	}
	defer srcs[l.side].Close()
	defer l.task.UncountRows()()
	return l.join.run(l.task, srcs[leftSide], srcs[rightSide], l.out)
}
