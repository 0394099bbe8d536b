package plan

import (
	"cmp"
	"slices"
)

// Stage is a root (a source, an exchange or a join) with nodes that its records reach without passing another exchange. If no node has side
// inputs, there is one stage for each root, with all such nodes. A node that can be reached from two roots is in two stages. Each record
// still passes it once, as it comes from one root.
//
// An output needs the side inputs of all nodes between it and the root, and a side input may depend on what the same root has written
// before. So a root may have several passes. Each is a stage that reads the root again. An output is in the first pass such that its side
// inputs depend on neither that pass nor a later one. Outputs for which a sample is enough are in separate stages.
type Stage struct {
	ID         int   `json:"id"`
	Root       int   `json:"root"` // node
	Pass       int   `json:"pass,omitempty"`
	Sampled    bool  `json:"thin,omitempty"`    // it reads a sample of the root, which is enough for all its outputs
	Nodes      []int `json:"nodes"`             // fused: the root first, inputs before users, and last the exchanges and sinks that it writes
	Outputs    []int `json:"outputs"`           // the exchanges and sinks among Nodes that this stage writes
	Sides      []int `json:"sides,omitempty"`   // the exchanges that Nodes or Filter read whole, without those of the root
	Parents    []int `json:"parents,omitempty"` // the stages that write what it reads (the root's exchanges and Sides), and those that If needs
	Partitions int   `json:"partitions"`        // of what the root reads; zero for a source
	// OutputPartitions has, for each output, the partitions of an exchange or zero for a sink.
	OutputPartitions []int `json:"output_partitions"`
	// If lists the conditions under which the stage runs. A join can have two variants with the same outputs, of which the job runs
	// one. The stages that decide which are among Parents, whether or not this stage reads what they write.
	If []Condition `json:"if,omitempty"`
	// Filter is set if the stage writes only the large input of a join, and may drop records by the keys of the small one.
	Filter *KeyFilter `json:"filter,omitempty"`
	// OrderDependent is set if a task of the stage that runs again may write other records to a partition, because the order of its input,
	// or of what it joins, has changed. All readers of its earlier output then have to run again, too. A task of any other stage writes the
	// same records to the same partitions, in any order, unless its checksums differ.
	OrderDependent bool `json:"order_dependent,omitempty"`
	// Loop is the head of the loop in each of whose rounds the stage runs. It is zero if the stage runs once.
	Loop int `json:"loop,omitempty"`
	// Seals is set if the stage has no outputs, and its one task records that its root, a checkpoint, is complete.
	Seals bool `json:"seals,omitempty"`
	// Grain describes how the stage's input is divided, as far as that can show in what the stage writes. It is part of the layout of checkpoints.
	// It is empty if the planner's Scale does not apply to the stage.
	Grain string `json:"grain,omitempty"`
	// Ordinals is the number of splits, slices or partitions that the stage reads, if it keeps their records in fewer partitions. Otherwise it is zero.
	Ordinals int `json:"ordinals,omitempty"`
	// JoinTree is set if the root has a MultiJoin, whose order it is: see Reordered.
	JoinTree JoinTree `json:"-"`
	// Transfers are the key filters that the inputs of a MultiJoin pass to each other, in the order in which the stage applies them.
	// TransferBytes is the size of a source up to which the tasks do so: see Task.SkipsTransfers.
	Transfers     []Transfer `json:"-"`
	TransferBytes int64      `json:"-"`
	// PausesFilters lets tasks skip Filter and Transfers while these drop little. What they write then depends on how the input is divided,
	// so it is set only if no output can show the sizes of their exchanges.
	PausesFilters bool `json:"-"`
}

// Without returns the stage without some of its outputs, and without the nodes and side inputs that only these need.
func (s *Stage) Without(g *Graph, outputs []int) *Stage {
	if len(outputs) == 0 {
		return s
	}
	out := *s
	out.Nodes, out.Outputs, out.OutputPartitions = nil, nil, nil
	needed, spare := map[int]bool{s.Root: true}, map[int]bool{}
	for i, id := range s.Outputs {
		if needed[id] = !slices.Contains(outputs, id); needed[id] {
			out.Outputs, out.OutputPartitions = append(out.Outputs, id), append(out.OutputPartitions, s.OutputPartitions[i])
		}
	}
	for _, id := range slices.Backward(s.Nodes[1:]) {
		for _, side := range g.Nodes[id].Sides {
			spare[side] = true
		}
		for _, in := range slices.Concat(g.Nodes[id].Inputs, g.Nodes[id].Sides) {
			if needed[id] && !slices.Contains(s.Outputs, in) { // a union may get the records of an output from another stage
				needed[in] = true
			}
		}
	}
	out.Transfers = nil
	for _, t := range s.Transfers {
		spare[t.From] = true
		if needed[t.To] {
			out.Transfers, needed[t.From] = append(out.Transfers, t), true
		}
	}
	out.Nodes = slices.DeleteFunc(slices.Clone(s.Nodes), func(id int) bool { return !needed[id] })
	out.Sides = slices.DeleteFunc(slices.Clone(s.Sides), func(id int) bool { return spare[id] && !needed[id] })
	return &out
}

// Condition requires that an exchange is, or is not, small enough for a lookup join, in which every task reads all of it.
type Condition struct {
	Exchange int  `json:"exchange"`
	Small    bool `json:"small"`
	// Bytes, unless it is zero, replaces the stage's limit. It is the same in all conditions on an exchange.
	Bytes int64 `json:"-"`
}

// Inputs returns the exchanges whose partitions are divided among the tasks of a stage: the root, or the two inputs of a join. A source has
// none.
func (s *Stage) Inputs(g *Graph) []int { return InputsOf(&g.Nodes[s.Root]) }

// InputsOf returns Stage.Inputs of the stages that have a node as their root.
func InputsOf(n *Node) []int {
	switch n.Kind {
	case Exchange:
		return []int{n.ID}
	case Join:
		return n.Inputs
	default:
		return nil
	}
}

// Reads returns all exchanges that a stage reads, in increasing order.
func (s *Stage) Reads(g *Graph) []int { return SortedSet(s.Inputs(g), s.Sides) }

// SortedSet returns the distinct elements of the lists in increasing order, in a new slice.
func SortedSet[T cmp.Ordered](lists ...[]T) []T {
	all := slices.Concat(lists...)
	slices.Sort(all)
	return slices.Compact(all)
}

// KeyFilter lets a stage that writes the large input of a join drop the records that can't have a match, so that these are not shuffled.
//
// Filtering changes the measured size of the large input, and so the tasks of the join. The decision must therefore be the same in every
// run. It depends only on the size of the small input's rows, which no combiner writes: see ShuffleOutput.
type KeyFilter struct {
	Exchange int   `json:"exchange"`  // the small input; it is among Stage.Sides
	MaxBytes int64 `json:"max_bytes"` // the size of the small input up to which the tasks have Task.FiltersJoin set
}

// KeyFilters returns the stage's Transfers, and its Filter in the same form.
func (s *Stage) KeyFilters() []Transfer {
	if s.Filter == nil || len(s.Outputs) == 0 {
		return s.Transfers
	}
	return append(slices.Clip(s.Transfers), Transfer{From: s.Filter.Exchange, To: s.Outputs[0]})
}

// Transfer lets a stage drop the records of one input of a MultiJoin whose keys are not in another input. Both are named by their exchanges.
type Transfer struct {
	From int // is among Stage.Sides
	To   int // is among Stage.Nodes
}

// MaxTransfers is the number of a stage's Transfers that its tasks can apply.
const MaxTransfers = 64

// AppliedTransfers returns the Transfers that a task of the stage applies.
func (s *Stage) AppliedTransfers(t *Task) (applied []Transfer) {
	for i, transfer := range s.Transfers {
		if i < MaxTransfers && t.SkipsTransfers>>i&1 == 0 {
			applied = append(applied, transfer)
		}
	}
	return applied
}
