package exec

import (
	"io"
	"runtime/debug"
	"slices"
	"sync/atomic"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/plan"
)

// Operator is a node of the graph with the closures that run it.
type Operator struct {
	plan.Node
	// Out is the type of the records that come out.
	Out *Type
	// Changes is set if Link or Probe passes the records themselves to a function of the job, which may change them.
	Changes bool
	// Results says who else uses the records that come out, besides those who use the operator's input.
	Results Ownership
	// QuarantinesGroups lets a job leave out the groups on which the function of a grouping fails.
	QuarantinesGroups bool
	// IsLookup marks the exchange of an engine.Lookup, which not all operators that have it as a side input read.
	IsLookup bool
	// IsIndirect marks a source whose records only its own task can use: see Indirect.
	IsIndirect bool
	// Permutes marks an exchange that emits exactly the records that it has moved.
	Permutes bool
	// Groups marks a grouping or an aggregation. PreparesKeys marks an operator that only prepares records for a keyed one: it
	// adds or removes keys or flags, or is the exchange of one input.
	Groups, PreparesKeys bool
	// Running is how many calls of the job's code run in this process. All operators of a job share it. None is added at run
	// time.
	Running *atomic.Int64
	// Resources are those of the job. All its operators share them.
	Resources *Resources
	// Uses is the resource that the operator needs, if that is known: see Resource.Attached.
	Uses *Resource
	// Mistake is what a package other than engine has found wrong with the operator's arguments.
	Mistake error
	// Open opens a split of a source for reading.
	Open func(t *Task, split plan.Split) (Source, error)
	// Verify and KeepBeforeDamage are those of an engine.Source.
	Verify           func(t *Task, file plan.FileRange) error
	KeepBeforeDamage bool
	// Encode opens a part of a sink for writing; w takes its bytes.
	Encode func(t *Task, w io.Writer) (Writer, error)
	// Steps are the functions of a source or sink that is a connector.
	Steps *Connector
	// ListTable is set for a source with plan.Input.Table. The split that Open gets then has the listing's Layout as its only Opaque.
	ListTable ListTable

	// Moved is the schema of the records that an exchange moves.
	Moved *arrow.Schema
	// Covers says what the checksum of an exchange covers.
	Covers Coverage
	// Pull drives the records of src into the consumer out. Sources have it, and exchanges for their reading side.
	Pull func(t *Task, src Source, out Stream) error
	// Repeats is set if Pull or Join holds no memory once it has returned, so that one run of a stage may call it
	// many times.
	Repeats bool
	// Holds is set if Write may keep much memory that it does not release for other operators.
	Holds bool
	// Join drives the results of joining one partition of two exchanges into the consumer out. Joins have it.
	Join func(t *Task, left, right Source, out Stream) error
	// Probe returns the consumer of one input of a join. It looks up each record in the other input, which is a side input of the
	// stage, and feeds the results to out. Joins have it if one of their inputs can be looked up.
	Probe func(t *Task, input int, out Stream) Stream
	// Reorder gives the nodes of a plan.MultiJoin in a program their code for an order of its joins. Its last join has it.
	Reorder func(p Program, chain plan.Chain, tree plan.JoinTree)
	// Link returns the consumer of a narrow operator's input. It feeds out.
	Link func(t *Task, out Stream) Stream
	// Write returns the consumer of a sink's input, or of the writing side of an exchange with the given number of partitions.
	Write func(t *Task, port Port, partitions int) Stream
}

// Program is a job's graph in executable form: Program[i] is node i.
type Program []*Operator

// Run drives a source, or the two inputs of a join, through a stage into its ports, which are given by node. It returns when
// everything has been written. A failure of user code is an OperatorError of class fault.User. Run does not close the sources.
func (p Program) Run(t *Task, stage *plan.Stage, ports map[int]Port, srcs ...Source) (err error) {
	p[stage.Root].Running.Add(1)
	defer p[stage.Root].Running.Add(-1)
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true)) // see memoryFault
	ended := false
	t.program = p
	t.run = run{stage: stage, root: stage.Root, op: stage.Root, source: srcs[0], row: -1, anyOrder: !p.showsOrder(stage)}
	t.labelledNode = stage.Root // which has opened the sources
	t.anyOrder = t.anyOrder && !t.sumsForks()
	defer func() {
		if e := t.recovered(recover(), ended); e != nil {
			err, t.failure = e, e
		}
		t.unlabel()
		t.end()
		t.failedElsewhere.Store(nil) // it has been reported
	}()
	l := newLinker(p, t, stage, ports)
	root, out := p[stage.Root], l.consumersOfRoot()
	t.label(stage.Root)
	if _, ok := srcs[0].(Runs); ok {
		err = root.driveRuns(t, srcs, out)
	} else {
		err = root.drive(t, srcs, out)
	}
	t.row = -1
	// Each stream was built after the streams that it feeds, so the last one is finished first.
	for i := len(l.finish) - 1; i >= 0 && err == nil; i-- {
		err = l.finish[i]()
	}
	for i := 0; i < len(t.feeds) && err == nil; i++ {
		err = t.feeds[i].close()
	}
	ended = true
	return err
}

// showsOrder reports whether a result depends on the order in which records leave a stage's root. None does if all operators that
// take them are narrow and keep their order, or are exchanges whose result is the same for any order.
func (p Program) showsOrder(stage *plan.Stage) bool {
	return slices.ContainsFunc(stage.Nodes, func(id int) bool {
		switch op := p[id]; {
		case id == stage.Root:
			return false
		case op.Kind == plan.Narrow:
			return op.Order != plan.KeepsOrder
		default:
			return op.Kind != plan.Exchange || op.Order != plan.MakesOrder || !slices.Contains(stage.Outputs, id)
		}
	})
}

// PinsPlacement reports whether each record has to be in the same split or partition in all builds and releases. A later run completes the pieces
// of a checkpoint, and a seeded sample chooses records by their places.
func (p Program) PinsPlacement() bool {
	return slices.ContainsFunc(p, func(op *Operator) bool {
		return op.Checkpoint != nil || op.Kind == plan.Narrow && op.Order == plan.UsesOrder
	})
}

// Guard calls f, which runs code of a node outside of Run. As in Run, errors get the operator's name, and panics become errors.
func (p Program) Guard(t *Task, node int, f func() error) (err error) {
	p[node].Running.Add(1)
	defer p[node].Running.Add(-1)
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	t.program = p
	t.run = run{root: node, op: node, row: -1}
	ended := false
	defer func() {
		if e := t.recovered(recover(), ended); e != nil {
			err, t.failure = e, e
		}
	}()
	err = t.WithOperator(f())
	ended = true
	return err
}
