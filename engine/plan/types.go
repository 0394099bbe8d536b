// Package plan describes jobs without their code: graphs, sources, splits and parts. Formats and stores use these types.
//
// They are aliases, and `go doc fletch/internal/plan Input` shows the fields and methods of one. The functions that plan do so as version 1.8
// did. A job does not need them, because the engine plans it. The package gains no more names.
//
// The fields and methods that these types had in version 1.9 stay compatible, and so do those of the types that they
// lead to. Members that were added later are not an API, although the aliases expose them.
package plan

import "fletch/internal/plan"

type (
	// Graph describes a job without its code.
	Graph = plan.Graph
	// Node is one operator of a graph.
	Node = plan.Node
	// Kind is the type of a node.
	Kind = plan.Kind
	// Order is a node's effect on the order of records.
	Order = plan.Order
	// Input describes what a source reads: files, or a number of items.
	Input = plan.Input
	// Cut is how a file may be split among tasks.
	Cut = plan.Cut
	// Found summarises the files that the patterns of a source matched.
	Found = plan.Found
	// Location is where a sink publishes its parts.
	Location = plan.Location
	// Mode is what a sink does if its output exists.
	Mode = plan.Mode
	// Shuffle describes an exchange.
	Shuffle = plan.Shuffle
	// Partitioning is how an exchange chooses a record's partition.
	Partitioning = plan.Partitioning
	// Calls describes an exchange whose readers wait for a service.
	Calls = plan.Calls
	// Connector describes a source or a sink whose steps are code of the job.
	Connector = plan.Connector
	// Loop describes the exchange with which a loop begins.
	Loop = plan.Loop
	// Checkpoint describes an exchange that is stored.
	Checkpoint = plan.Checkpoint
	// Checkpoints are the submitter's settings for a job's checkpoints.
	Checkpoints = plan.Checkpoints
	// Earlier is what the list step has found of a job's earlier runs.
	Earlier = plan.Earlier
	// Stored is what the checkpoint directory has of one checkpoint.
	Stored = plan.Stored
	// Seal lists the pieces of a complete checkpoint.
	Seal = plan.Seal
	// ResumeError says that a job has to be made again, with the time of its first run.
	ResumeError = plan.ResumeError
	// Listing is what a list step has found.
	Listing = plan.Listing
	// Split is what one source task reads.
	Split = plan.Split
	// FileRange is a range of one file's bytes.
	FileRange = plan.FileRange
	// Stage is the operators between two exchanges, which run together in one task.
	Stage = plan.Stage
	// Condition requires that an exchange is, or is not, small enough for a lookup.
	Condition = plan.Condition
	// KeyFilter lets a stage drop the records of a join that can't have a match.
	KeyFilter = plan.KeyFilter
	// Task is the work of one stage on a split or on some partitions.
	Task = plan.Task
	// Orders is what an attempt has to know about its job's loops and checkpoints.
	Orders = plan.Orders
	// Facts is what the planner knows of a job besides its graph.
	Facts = plan.Facts
	// Skew describes a partition that is much larger than the others.
	Skew = plan.Skew
	// Result is what a finished attempt reports.
	Result = plan.Result
	// ShuffleOutput is what an attempt wrote for one exchange.
	ShuffleOutput = plan.ShuffleOutput
	// Frequent is a key that is common among the records of an exchange.
	Frequent = plan.Frequent
	// Part is a finished file of a sink that is not published yet.
	Part = plan.Part
	// Metrics counts what an attempt did.
	Metrics = plan.Metrics
	// CallCounts counts the requests of an operator that waits for a service.
	CallCounts = plan.CallCounts
	// Quarantine lists the records that a task has skipped.
	Quarantine = plan.Quarantine
	// RecordID identifies a record by its content.
	RecordID = plan.RecordID
)

// The kinds of nodes.
const (
	Source   = plan.Source   // reads or generates records
	Narrow   = plan.Narrow   // maps each record separately
	Exchange = plan.Exchange // the shuffle
	Sink     = plan.Sink     // writes an output
	Join     = plan.Join     // reads two exchanges by key
)

// Meet is an alias of Join.
//
// Deprecated: Use Join.
const Meet = Join

// The values of Order.
const (
	KeepsOrder = plan.KeepsOrder
	LosesOrder = plan.LosesOrder
	MakesOrder = plan.MakesOrder
	UsesOrder  = plan.UsesOrder
	Rounds     = plan.Varies
)

// The ways to divide files.
const (
	CutText   = plan.CutText   // between lines, unless the file is compressed
	CutBlocks = plan.CutBlocks // at any byte. A block belongs to the range that contains its midpoint
	CutNever  = plan.CutNever  // one task reads the whole file
)

// What a sink does if its output exists.
const (
	Create  = plan.Create  // the job fails
	Replace = plan.Replace // the output takes the directory's place
	Append  = plan.Append  // the parts are added
)

// The ways of partitioning.
const (
	ByHash    = plan.ByHash
	ByRow     = plan.ByRow
	ByNothing = plan.ByNothing
	ByRange   = plan.ByRange
	ByInput   = plan.ByInput
)

// Limits.
const (
	MaxPartitions    = plan.MaxPartitions    // of an exchange
	MaxConcurrency   = plan.MaxConcurrency   // of calls or of a connector
	MaxCallTasks     = plan.MaxCallTasks     // of one operator
	MaxPlanBytes     = plan.MaxPlanBytes     // of all splits of a connector
	MaxReceiptBytes  = plan.MaxReceiptBytes  // of one receipt
	MaxRounds        = plan.MaxRounds        // of a loop
	MaxFiles         = plan.MaxFiles         // of a part
	MaxFailedRecords = plan.MaxInlineRecords // that a job may quarantine on masters of any version
)

// Special names.
const (
	Stdio    = plan.Stdio    // the path of standard input or output
	ListMark = plan.ListMark // ends the name of a part that is a list of files
)

// Errors of attempts.
var (
	ErrLost    = plan.ErrLost    // a connector's split can't be read any more
	ErrDamaged = plan.ErrDamaged // a piece of a checkpoint is missing or damaged
)
