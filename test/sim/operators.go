package sim

import (
	"math/rand/v2"
	"slices"
	"strconv"

	"fletch/internal/base/plan"
)

// run is one run of a stage's operators in a task.
type run struct {
	rand   *rand.Rand
	job    *job
	stage  *plan.Stage
	task   *plan.Task
	orders *plan.Orders          // not nil
	reads  map[int][]*written    // by exchange: the producers in the order of their blocks
	omit   map[plan.RecordID]int // how often each record that was quarantined before is left out
	out    *written

	at     [][]record     // by node: what it emits of the current partition
	bounds map[int]uint64 // by side input: its order
	rows   map[int]int    // by exchange: records so far
}

// do runs the operators, partition by partition, or over the task's split.
func (r *run) do() {
	g := r.job.graph
	r.at, r.bounds, r.rows = make([][]record, len(g.Nodes)), map[int]uint64{}, map[int]int{}
	r.readSides()
	for i, id := range r.stage.Outputs {
		if n := &g.Nodes[id]; n.Kind == plan.Exchange && n.Checkpoint == nil {
			b := &blocks{partitions: make([][]record, r.stage.OutputPartitions[i])}
			for _, side := range n.Sides {
				b.bounds = mix(b.bounds ^ r.bounds[side])
			}
			r.out.blocks[id] = b
		}
	}
	for _, run := range plan.Runs(r.task) {
		r.pass(run)
	}
}

// readSides reads what every task reads completely. Its content must be the right one, unless it is a sample.
func (r *run) readSides() {
	for _, side := range r.stage.Sides {
		if f := r.stage.Filter; f != nil && f.Exchange == side && !r.task.FiltersJoin {
			continue
		}
		all, order := whole(r.reads[side], side)
		r.bounds[side] = order
		// If records are quarantined, a later stage may find some that have come this far. Then this one runs again.
		if want := r.job.answer.of(side, r.orders.Round); all != want && !r.job.answer.sampled[side] && r.job.settings.MaxFailedRecords == 0 {
			r.out.flaw = "it has read a side of " + strconv.Itoa(all.count) + " records, and there are " + strconv.Itoa(want.count)
		}
	}
}

// pass takes a run of partitions through the operators.
func (r *run) pass(run plan.Run) {
	p := run.Lo
	clear(r.at)
	for _, id := range r.stage.Nodes {
		n := &r.job.graph.Nodes[id]
		var in []record
		if id == r.stage.Root {
			in = r.filterFailed(r.root(n, run))
		} else {
			for _, from := range taken(n) {
				in = append(in, r.at[from]...)
			}
		}
		atRoot := id == r.stage.Root
		if n.Kind != plan.Exchange || atRoot == (n.Exchange.Partitioning == plan.ByHash) {
			in = r.reorder(n, in) // an exchange by hash changes the order when it is read, another one when it is written
		}
		switch {
		case atRoot || !slices.Contains(r.stage.Outputs, id):
			r.at[id] = in
		case n.Kind == plan.Sink:
			r.out.parts = append(r.out.parts, part{
				Sink: id, Partition: p, Name: outputID(r.out.name, id) + "-" + strconv.Itoa(p), Rows: int64(len(in)),
				content: contentOf(in),
			})
		case n.Checkpoint != nil:
			r.store(id, p, in)
		default:
			if in = r.job.leave(id, r.orders.Round, in); r.orders.Saves && r.job.isNext(id) {
				r.store(id, p, in)
			}
			r.write(n, p, in)
		}
	}
}

// taken returns the inputs whose records a node emits. A join that looks up one of its inputs emits the other one.
func taken(n *plan.Node) []int {
	if len(n.Lookup) > 0 {
		return n.Inputs[:1]
	}
	return n.Inputs
}

// root returns what a task reads from some partitions.
func (r *run) root(n *plan.Node, p plan.Run) (in []record) {
	switch n.Kind {
	case plan.Source:
		return r.job.records(n.ID, r.task.Split)
	case plan.Exchange:
		if n.Loop != nil && r.orders.Round > 0 && !r.orders.Stored {
			return partition(r.reads[n.ID], n.Loop.Next, p)
		}
		r.compareBounds(n.ID)
		return partition(r.reads[n.ID], n.ID, p)
	default:
		for i, x := range taken(n) {
			in = append(in, partition(plan.Striped(r.task, i, r.reads[x]), x, p)...)
		}
		if plan.StripeOf(r.task).Of > 0 {
			r.job.world.stats.Stripes++
		}
		return in
	}
}

// filterFailed leaves out what was quarantined, and quarantines the records on which a function of the stage fails.
func (r *run) filterFailed(in []record) []record {
	in = slices.DeleteFunc(in, func(rec record) bool {
		id := idOf(rec)
		r.omit[id]--
		return r.omit[id] >= 0
	})
	in, failed := r.job.filterFailed(r.stage.Nodes, in)
	if !r.stage.Sampled {
		r.out.failed = append(r.out.failed, failed...)
	}
	return in
}

// compareBounds finds blocks of one exchange whose records were placed by different ranges.
func (r *run) compareBounds(exchange int) {
	for _, w := range r.reads[exchange] {
		if first := r.reads[exchange][0]; w.blocks[exchange].bounds != first.blocks[exchange].bounds {
			r.out.flaw = "it has read blocks of " + first.name + " and " + w.name + " that were cut by different ranges"
		}
	}
}

// reorder does what a node does to the order of records.
func (r *run) reorder(n *plan.Node, in []record) []record {
	if n.Kind == plan.Narrow {
		r.call(in)
	}
	switch n.Order {
	case plan.LosesOrder:
		r.rand.Shuffle(len(in), func(i, k int) { in[i], in[k] = in[k], in[i] })
	case plan.MakesOrder:
		slices.Sort(in)
	}
	return in
}

// write places records into the partitions of an exchange.
func (r *run) write(n *plan.Node, ordinal int, in []record) {
	b := r.out.blocks[n.ID]
	count := uint64(len(b.partitions))
	for _, rec := range in {
		row := r.rows[n.ID]
		r.rows[n.ID]++
		if n.Exchange.Thin && row%2 == 1 {
			continue // a sample depends on where records are
		}
		var at uint64
		switch {
		case n.Order == plan.Varies && n.Calls == nil:
			at = r.rand.Uint64()
		case n.Exchange.Partitioning == plan.ByHash:
			if at = r.keyOf(n, rec); r.job.hotKey && at>>63 == 0 {
				at = 0
			}
			if n.Exchange.Combine {
				b.folded.Exchange, b.folded.Records = n.ID, b.folded.Records+1
				b.folded.AddKey(mix(at), int(r.job.bytes))
			}
		case n.Exchange.Partitioning == plan.ByRow:
			at = uint64(r.task.Index + row)
		case n.Forwards():
			at = uint64(ordinal)
		case n.Exchange.Partitioning == plan.ByRange:
			at = mix(uint64(rec) ^ b.bounds)
		}
		b.partitions[at%count] = append(b.partitions[at%count], rec)
	}
}
