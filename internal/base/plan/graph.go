package plan

import "slices"

// Kind is the type of a node of the graph.
type Kind uint8

// The kinds of nodes.
const (
	// Source has no inputs. Its records are read from files or generated.
	Source Kind = iota
	// Narrow maps each record separately. Several inputs are a union.
	Narrow
	// Exchange moves records between tasks: the shuffle. The graph is cut there.
	Exchange
	// Sink writes records to an output and has no consumers.
	Sink
	// Join reads two exchanges and brings the records of each key together. It begins a stage.
	Join
)

// Role marks a node that needs special treatment which its other fields don't imply. Most nodes have none. The numbers
// are stored.
type Role uint32

// The roles.
const (
	RoleKeep         Role = iota + 1 // see Node.Keeps
	RoleEnumerate                    // gives records their positions
	RoleSample                       // chooses records by their positions, so the division of its input must not change
	RoleBatches                      // passes batches to the job's code, which typically runs a slow model
	RoleCallFailures                 // yields the failures of a Call
	RoleBookkeeping                  // only serves another operator, as by counting the requests of a Call, so users don't see it
	RolePlainScan                    // reads columns of files and runs none of the job's code, so it may be repeated
)

// Graph describes a job without its code. A client sends it to a master.
type Graph struct {
	Job   string `json:"job"`
	Nodes []Node `json:"nodes"` // Nodes[i].ID == i; a node's inputs come before it
	// Submitted is when the job was submitted, in nanoseconds since 1970; zero if that is unknown.
	Submitted int64 `json:"submitted,omitempty"`
	// Zone is the time zone of the machine where it was submitted, in the form of time.LoadLocation or of api.ZoneRules; empty if that is unknown.
	Zone string `json:"zone,omitempty"`
	// FixedPartitions says that the user has set the number of partitions, so a sort of few records fills them all.
	// The submitter sets it for executors, which don't see the job's settings.
	FixedPartitions bool `json:"-"`
	// Adopt makes sources with Input.OnlyNew record files as consumed that they would otherwise refuse. The submitter sets it.
	Adopt bool `json:"adopt,omitempty"`
	// SplitBytes is the size of the splits of files, each of which is then read by one task. Zero follows the input's size. The submitter sets it.
	SplitBytes int64 `json:"split_bytes,omitempty"`
	// Checkpoints is nil if the job has no checkpoint directory. The submitter sets it.
	Checkpoints *Checkpoints `json:"checkpoints,omitempty"`
	// Earlier is set by the list step if the job has a checkpoint directory.
	Earlier *Earlier `json:"earlier,omitempty"`
	// Run has the settings of the job's run. It is nil only until the submitter sets it.
	Run *RunSpec `json:"-"`
	// Args is a hash of the job's arguments.
	Args string `json:"-"`
	// Flags has the arguments that may select rows.
	Flags Flags `json:"-"`
}

// Filters reports whether the graph has a join whose inputs may be filtered. Only then do Node.Filtered and Node.Reduces affect the plan.
func (g *Graph) Filters() bool {
	return slices.ContainsFunc(g.Nodes, func(n Node) bool { return len(n.Filtered) > 0 })
}

// Node is one operator of the graph.
type Node struct {
	ID   int    `json:"id"`
	Kind Kind   `json:"kind"`
	Role Role   `json:"-"`
	Op   string `json:"op"`   // the operator's public name, such as FlatMap
	Site string `json:"site"` // file:line of the call that made it
	// Library is the function of one of Fletch's libraries that the job has called at Site, such as minhash.Duplicates. It is
	// empty if Op names that function. It is only shown, so neither fingerprints nor checkpoints compare it.
	Library string `json:"library,omitempty"`
	Inputs  []int  `json:"inputs,omitempty"`
	// Sides are the node's side inputs: exchanges before it. Each task in which the node consumes records reads them whole. The node is a Narrow node,
	// or the writing side of an Exchange or a Sink.
	Sides []int `json:"sides,omitempty"`
	// Lookup are the inputs of a Join, 0 or 1, whose records may be looked up. If such an input is small, every task reads it whole, and
	// the records of the other input are not shuffled. See Stage.If.
	Lookup []int `json:"lookup,omitempty"`
	// Filtered are the inputs of a Join, 0 or 1, whose records without a match are not needed. They may be dropped before the shuffle. See
	// KeyFilter.
	Filtered []int `json:"filtered,omitempty"`
	// Reduces is the number of selective operators in the node, such as conditions or an aggregation. Estimates assume that each keeps a quarter
	// of the records.
	Reduces uint8 `json:"reduces,omitempty"`
	// Lenient is how many of these are conditions such as !=, which keep most records. Only a MultiJoin takes that into account.
	Lenient uint8  `json:"-"`
	Order   Order  `json:"order,omitempty"` // its effect on the order of records
	Type    string `json:"type"`            // the schema of the records that come out
	// Given holds the operator's arguments that no other field records. For a source that generates its records, these are two hashes of
	// the records; the first does not depend on their order. For other operators they are numeric arguments, and the submitted values take
	// precedence.
	Given []uint64 `json:"given,omitempty"`
	// Options is a hash of whatever else decides the operator's records, besides its functions: a reader's options, or the fields of a join.
	// Only checkpoints compare it. It may be empty.
	Options string `json:"-"`
	// Needs selects the workers that may run the operator. It affects no record, so neither fingerprints nor checkpoints compare it.
	Needs Needs `json:"-"`

	Source   *Input    `json:"source,omitempty"`   // set for a Source
	Exchange *Shuffle  `json:"exchange,omitempty"` // set for an Exchange
	Sink     *Location `json:"sink,omitempty"`     // set for a Sink
	Calls    *Calls    `json:"calls,omitempty"`    // set for an Exchange whose readers wait for a service

	Connector *Connector `json:"connector,omitempty"` // set for a Source or a Sink that is a connector

	Checkpoint *Checkpoint `json:"checkpoint,omitempty"` // set for an Exchange that is stored
	Loop       *Loop       `json:"loop,omitempty"`       // set for the Exchange with which a loop begins
	Sort       *Sort       `json:"-"`                    // set for the optional Exchange of a sort
	MultiJoin  *MultiJoin  `json:"-"`                    // set for the last Join of a chain whose order the planner chooses
}

// Partitioning is how an exchange chooses a record's partition.
type Partitioning uint8

// The ways of partitioning.
const (
	ByHash     Partitioning = iota // by the hash of the key
	ByRow                          // round-robin
	ByNothing                      // everything into one partition
	ByRange                        // by the record's place in an order, so that all records of a partition come before those of the next
	ByInput                        // by the split or partition that the record was read from, so that records stay together and in order
	ByFunction                     // by a function of the job
)

// IsExplicit reports whether the job has asked for the partitions, each of which is then read by a task of its own.
func (p Partitioning) IsExplicit() bool { return p == ByRow || p == ByFunction }

// Shuffle describes an exchange.
type Shuffle struct {
	Partitioning Partitioning `json:"partitioning"`
	Partitions   int          `json:"partitions,omitempty"` // zero: derived from the input's size
	Combine      bool         `json:"combine,omitempty"`    // a map task folds records before they are written
	Ordered      bool         `json:"ordered,omitempty"`    // keys come out in increasing order
	// Thin marks a sampled exchange: one that needs only a sample of its input. The stages that write it have Stage.Sampled set.
	Thin bool `json:"thin,omitempty"`
	// Optional marks an exchange that only keeps its input, so that several stages can read it. No node names it as an input. If the planner
	// uses it, the stages rooted at it feed the nodes that have the same input.
	Optional bool `json:"optional,omitempty"`
}

// Ancestors returns a node and all that it is computed from, in increasing order.
func (g *Graph) Ancestors(node int) (ids []int) {
	ends := LoopEnds(g)
	within := make([]bool, len(g.Nodes))
	within[node] = true
	for i := node; i >= 0; i-- {
		if !within[i] {
			continue
		}
		ids = append(ids, i)
		for _, in := range slices.Concat(g.Nodes[i].Inputs, g.Nodes[i].Sides) {
			within[in] = true
			if other, ok := ends[in]; ok {
				within[other] = true
			}
		}
	}
	slices.Reverse(ids)
	return ids
}
