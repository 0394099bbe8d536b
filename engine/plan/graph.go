package plan

import "slices"

// Kind says what a node of the graph does to records.
type Kind uint8

// The kinds of nodes.
const (
	// Source has no inputs. Its records come from files or are made.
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

// Meet is an alias of Join.
//
// Deprecated: Use Join.
const Meet = Join

// Graph describes a job without its code. A client sends it to a master.
type Graph struct {
	Job   string `json:"job"`
	Nodes []Node `json:"nodes"` // Nodes[i].ID == i; a node's inputs come before it
	// Submitted is when the job was submitted, in nanoseconds since 1970; zero if that is unknown.
	Submitted int64 `json:"submitted,omitempty"`
	// Zone is the time zone of the machine where it was submitted, in the form of time.LoadLocation; empty if that is unknown.
	Zone string `json:"zone,omitempty"`
	// RowBytes says that the job's program measures what is shuffled by its rows alone: see ShuffleOutput. Programs before version 1.2 measure
	// frames, whose size depends on the memory.
	RowBytes bool `json:"row_bytes,omitempty"`
	// OmitEmpty says that outputs leave out parts without records, unless someone has asked for a number of partitions.
	OmitEmpty bool `json:"omit_empty,omitempty"`
}

// Joins reports whether the graph has a join that may look up one of its inputs.
func (g *Graph) Joins() bool {
	return slices.ContainsFunc(g.Nodes, func(n Node) bool { return len(n.Lookup) > 0 })
}

// Node is one operator of the graph.
type Node struct {
	ID     int    `json:"id"`
	Kind   Kind   `json:"kind"`
	Op     string `json:"op"`   // the operator's public name, such as FlatMap
	Site   string `json:"site"` // file:line of the call that made it
	Inputs []int  `json:"inputs,omitempty"`
	// Sides are the node's side inputs: exchanges before it. Each task in which the node consumes records reads them whole. The node is a Narrow node,
	// or the writing side of an Exchange or a Sink.
	Sides []int `json:"sides,omitempty"`
	// Lookup are the inputs of a Join, 0 or 1, whose records may be looked up. If little is written to such an input, every task reads it
	// whole, and the records of the other input are not shuffled. See Stage.If.
	Lookup []int  `json:"lookup,omitempty"`
	Order  Order  `json:"order,omitempty"` // what it does about the order of records
	Type   string `json:"type"`            // the schema of the records that come out
	// Given holds arguments of the operator that no other field tells. For a source that makes its records these are two hashes of the
	// records, the first of which does not depend on their order. For other operators they are numbers, of which the submitted ones count.
	Given []uint64 `json:"given,omitempty"`

	Source   *Input    `json:"source,omitempty"`   // set for a Source
	Exchange *Shuffle  `json:"exchange,omitempty"` // set for an Exchange
	Sink     *Location `json:"sink,omitempty"`     // set for a Sink
}

// Partitioning says how an exchange chooses a record's partition.
type Partitioning uint8

// The ways of partitioning.
const (
	ByHash    Partitioning = iota // by the hash of the key
	ByRow                         // in turn, row by row
	ByNothing                     // everything into one partition
	ByRange                       // by the record's place in an order, so that all records of a partition come before those of the next
)

// Shuffle is what the plan knows of an exchange.
type Shuffle struct {
	Partitioning Partitioning `json:"partitioning"`
	Partitions   int          `json:"partitions,omitempty"` // zero: follows from the input's size
	Combine      bool         `json:"combine,omitempty"`    // a map task folds records before they are written
	Ordered      bool         `json:"ordered,omitempty"`    // keys come out in increasing order
	// Thin marks a sampled exchange: one that needs only a sample of its input. The stages that write it have Stage.Sampled set.
	Thin bool `json:"thin,omitempty"`
}
