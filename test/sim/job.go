package sim

import (
	"fmt"
	"time"

	"fletch/internal/base/plan"
	plannedchecks "fletch/internal/base/plan/checks"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// job is a job that a client submits, with its right answer.
type job struct {
	world     *world
	id        string
	team      team
	graph     *plan.Graph
	settings  state.Settings
	salt      uint64 // makes its records differ from those of other jobs
	hotKey    bool   // half of the records have the same key
	perItem   int    // records of each item of a source
	bytes     int64  // of a record, in an exchange
	pace      time.Duration
	submitAt  time.Duration
	silent    bool                  // it has ended during its commit, and has not said that outputs may be published
	cancelAt  time.Duration         // zero: never
	calls     map[int]*callOperator // by node
	converges map[int]int           // by the node Done of a loop: after how many rounds
	pieces    map[string]*piece     // by name
	damaged   int                   // pieces so far
	spoiled   int                   // blocks so far
	answer    *answer
	cancelled bool // a client has asked for it
	ended     bool
	planned   int          // how often its sources were
	stages    []plan.Stage // as masters describe them to workers
	checks    *plannedchecks.Job
}

// mostLost is how often workers that are running may lose a task's output. It is more than the simulated disks and networks ever do.
const mostLost = 50

// newJob makes a random job.
func newJob(w *world, id string) *job {
	d := &graphGenerator{world: w, graph: &plan.Graph{Job: "sim"}, poison: w.chance(1, 4), calls: map[int]*callOperator{}, converges: map[int]int{}}
	d.draw()
	j := &job{
		world: w, id: id, graph: d.graph, salt: w.rand.Uint64(), perItem: 1 + w.rand.IntN(3), bytes: 1 << w.rand.IntN(23),
		pace: w.skewed(5*time.Millisecond, 4*time.Second), calls: d.calls, converges: d.converges, pieces: map[string]*piece{},
	}
	if d.graph.HasCheckpoints() || d.graph.HasLoops() && w.chance(4, 5) {
		d.graph.Checkpoints = &plan.Checkpoints{Dir: id, SaveEvery: 1 + w.rand.IntN(4)}
	}
	if w.chance(3, 4) {
		d.graph.Run = &plan.RunSpec{Lease: plan.DefaultLease}
	}
	j.settings.MaxLost, j.settings.Priority = mostLost, int(j.salt%5)-2
	if d.poison {
		j.settings.MaxFailedRecords = plan.MaxInlineRecords
		if d.graph.Run != nil && j.salt%3 > 0 {
			j.settings.MaxFailedRecords++ // its attempts stage the IDs
		}
	}
	if w.chance(1, 10) {
		j.settings.Deadline = w.skewed(time.Second, 10*time.Minute)
	}
	if w.chance(1, 10) {
		j.cancelAt = w.skewed(time.Second, time.Minute)
	}
	j.settings.Partitions = 1 + w.rand.IntN(w.scale.partitions)
	if j.hotKey = w.chance(1, 2); w.chance(1, 2) {
		j.settings.Partitions = 0 // they are coalesced
	}
	j.answer = solve(j)
	return j
}

// late reports whether the job's deadline may have passed on the clock of some master.
func (j *job) late() bool {
	return j.settings.Deadline > 0 && j.world.now-j.submitAt > j.settings.Deadline-2*j.world.skew
}

// learn records how the job is cut into stages. Every order must say the same.
func (j *job) learn(m *api.JobOrder) error {
	if j.stages != nil || len(m.GetStages()) == 0 {
		return nil
	}
	stages, err := api.PlanStages(m.GetStages())
	j.stages = stages
	return err
}

// sizes returns the sizes of an exchange's partitions.
func (j *job) sizes(b *blocks) []int64 {
	sizes := make([]int64, len(b.partitions))
	for i, records := range b.partitions {
		sizes[i] = int64(len(records)) * j.bytes
	}
	return sizes
}

// records returns what a source reads from a split.
func (j *job) records(source int, s *plan.Split) []record {
	records := make([]record, 0, int(s.Count)*j.perItem)
	items, _ := j.items(s)
	for item := s.First; item < s.First+s.Count; item++ {
		items = append(items, item)
	}
	for _, item := range items {
		for k := range j.perItem {
			records = append(records, record(mix(j.salt^uint64(source)<<48^uint64(item)<<8^uint64(k))))
		}
	}
	return records
}

// graphGenerator makes a random graph.
type graphGenerator struct {
	world     *world
	graph     *plan.Graph
	poison    bool  // functions fail on some records, which are quarantined
	usable    []int // nodes whose records may be used
	calls     map[int]*callOperator
	converges map[int]int
}

func (d *graphGenerator) draw() {
	for range 1 + d.world.rand.IntN(2) {
		d.source()
	}
	for range d.world.rand.IntN(d.world.scale.operators + 1) {
		pick(d.world, []func(){d.source, d.narrow, d.shuffle, d.shuffle, d.deal, d.join, d.lookupJoin, d.broadcast, d.sort, d.call, d.checkpoint, d.loop, d.loop})()
	}
	d.sink(d.usable[len(d.usable)-1])
	if d.world.chance(1, 3) {
		d.sink(pick(d.world, d.usable))
	}
}

// add adds a node. Its records may be used, unless it is part of another one.
func (d *graphGenerator) add(n plan.Node, usable bool) (id int) {
	n.ID, n.Op = len(d.graph.Nodes), "Op"
	d.graph.Nodes = append(d.graph.Nodes, n)
	if usable {
		d.usable = append(d.usable, n.ID)
	}
	return n.ID
}

// inputs chooses one or two datasets, mostly the latest.
func (d *graphGenerator) inputs() []int {
	last := d.usable[len(d.usable)-1]
	if other := pick(d.world, d.usable); other != last && d.world.chance(1, 3) {
		return []int{other, last}
	}
	return []int{last}
}

func (d *graphGenerator) source() {
	in := &plan.Input{Items: int64(d.world.rand.IntN(d.world.scale.items + 1))}
	if d.world.chance(1, 3) {
		in.ItemBytes = 1 << 19
	}
	if id := d.add(plan.Node{Kind: plan.Source, Source: in}, true); d.connector() {
		in.Items, d.graph.Nodes[id].Order = connectorItems, plan.LosesOrder
	}
}

func (d *graphGenerator) narrow() { d.add(plan.Node{Kind: plan.Narrow, Inputs: d.inputs()}, true) }

// shuffle moves records by key. The result may have an order that does not depend on the input's, as with a count by key.
func (d *graphGenerator) shuffle() {
	order := pick(d.world, []plan.Order{plan.KeepsOrder, plan.LosesOrder, plan.MakesOrder})
	d.add(plan.Node{Kind: plan.Exchange, Order: order, Inputs: d.inputs(), Exchange: &plan.Shuffle{Combine: order == plan.MakesOrder}}, true)
}

// deal distributes records over the partitions in turn.
func (d *graphGenerator) deal() {
	order := plan.UsesOrder
	if d.world.chance(1, 4) {
		order = plan.Varies
	}
	d.add(plan.Node{Kind: plan.Exchange, Order: order, Inputs: d.inputs(), Exchange: &plan.Shuffle{Partitioning: plan.ByRow}}, true)
}

// join joins two datasets by key.
func (d *graphGenerator) join() { d.addJoin(nil) }

// lookupJoin is a join whose second dataset may be looked up. Records are then only quarantined before the join. Otherwise they are only quarantined
// after it. There would be two right answers if both happened.
func (d *graphGenerator) lookupJoin() {
	if !d.poison {
		d.addJoin([]int{1})
	}
}

func (d *graphGenerator) addJoin(lookup []int) { d.joinWith(pick(d.world, d.usable), lookup) }

func (d *graphGenerator) joinWith(other int, lookup []int) {
	a := d.add(plan.Node{Kind: plan.Exchange, Inputs: d.inputs(), Exchange: &plan.Shuffle{}}, false)
	b := d.add(plan.Node{Kind: plan.Exchange, Inputs: []int{other}, Exchange: &plan.Shuffle{}}, false)
	filtered := pick(d.world, [][]int{nil, {1}, {0, 1}})
	d.add(plan.Node{Kind: plan.Join, Order: plan.LosesOrder, Inputs: []int{a, b}, Lookup: lookup, Filtered: filtered}, true)
}

// broadcast makes every task read a dataset completely.
func (d *graphGenerator) broadcast() { d.broadcastOf(pick(d.world, d.usable)) }

func (d *graphGenerator) broadcastOf(small int) {
	side := d.add(plan.Node{Kind: plan.Exchange, Inputs: []int{small}, Exchange: &plan.Shuffle{Partitioning: plan.ByNothing}}, false)
	d.add(plan.Node{Kind: plan.Narrow, Inputs: d.inputs(), Sides: []int{side}}, true)
}

// sort cuts the records into ranges, whose bounds come from a sample.
func (d *graphGenerator) sort() {
	in := d.inputs()
	sample := &plan.Shuffle{Partitioning: plan.ByNothing, Thin: true}
	bounds := d.add(plan.Node{Kind: plan.Exchange, Order: plan.UsesOrder, Inputs: in, Exchange: sample}, false)
	ranges := &plan.Shuffle{Partitioning: plan.ByRange}
	d.add(plan.Node{Kind: plan.Exchange, Inputs: in, Sides: []int{bounds}, Exchange: ranges}, true)
}

// call moves records by their hash to tasks that call a service, and moves the results on. Large worlds would make too many calls.
func (d *graphGenerator) call() {
	if d.world.scale == large {
		return
	}
	o, tasks := newCallOperator(d.world), 1+d.world.rand.IntN(8)
	requests := d.add(plan.Node{
		Kind: plan.Exchange, Order: plan.Varies, Inputs: d.inputs(), Exchange: &plan.Shuffle{Partitions: tasks},
		Calls: &plan.Calls{Concurrency: tasks * o.concurrency},
	}, false)
	d.calls[requests] = o
	d.add(plan.Node{Kind: plan.Exchange, Order: plan.MakesOrder, Inputs: []int{requests}, Exchange: &plan.Shuffle{}}, true)
}

func (d *graphGenerator) sink(in int) {
	location := &plan.Location{Path: fmt.Sprintf("out/%d", len(d.graph.Nodes))}
	d.add(plan.Node{Kind: plan.Sink, Inputs: []int{in}, Sink: location}, false)
	if !d.poison { // the quarantine needs files
		d.connector()
	}
}
