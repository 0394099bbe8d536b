package exec

import (
	"context"
	"encoding/binary"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/coro"
	"fletch/internal/base/coord/ratelimit"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/diag/tally"
	"fletch/internal/base/diag/warning"
	"fletch/internal/base/plan"
)

// Task is one attempt, as its operators see it. The attempt fills in the exported fields. It then calls Program.Run, once per
// split or partition.
type Task struct {
	// Context ends when the attempt is cancelled.
	Context context.Context
	// Coroutine runs the attempt.
	Coroutine *coro.Coroutine
	// Memory allocates batches and takes their bytes from Share: see Counted. Operators that hold such a batch must not take
	// its bytes a second time.
	Memory memory.Allocator
	// Share is the attempt's part of the process's memory. Operators take from it what they keep.
	Share *budget.Share
	// Ledger has the memory of the whole process, for what outlasts the attempt.
	Ledger *budget.Ledger
	// Spill stores what does not fit in Share.
	Spill Spill
	// SteppedAside is called when the task has given up its seat in the pool, to wait for the first batch of its split. If it is nil, the
	// task keeps its seat.
	SteppedAside func()
	// Log is the logger of user code.
	Log *slog.Logger
	// MaxLineBytes is the length of the longest line of text that is accepted.
	MaxLineBytes int
	// Sampled is set if the stage reads a sample. Its results are an estimate, and none of its records counts.
	Sampled bool
	// Ordinal is the number of the split or partition that is being read, in the order of the input. It is the same in all stages
	// that read the same input. An attempt that reads several partitions changes it before each run.
	Ordinal int
	// OrdinalEnd is the partition after the last one of the current run.
	OrdinalEnd int
	// Origin is Ordinal, or the number of the split if the attempt reads a slice of one. It does not depend on the slots.
	Origin int
	// Weight is the size of the input that a task of a sampling stage stands for, divided by the size of what it reads.
	Weight float64
	// WriterStage returns the number of the stage that writes an exchange with the records that this stage reads. That is this
	// stage, or for a sampling stage, the one that reads the whole input.
	WriterStage func(exchange int) int
	// KeptPartition returns the partition to which the current run writes, of an exchange that keeps its input.
	KeptPartition func(exchange int) int
	// Partitions returns the number of partitions of any exchange of the job.
	Partitions func(exchange int) int
	// FewParts is set unless the user has asked for a number of partitions. A sort of few records then leaves partitions empty.
	FewParts bool
	// RealignBytes is Pushdown.RealignBytes, as far as the plan decides it.
	RealignBytes int64
	// FiltersJoin is set if the stage writes one input of a join, and drops the records whose keys are not in the other one. That is
	// among its side inputs.
	FiltersJoin bool
	// Transfers are those of the stage that the task applies.
	Transfers []plan.Transfer
	// SideInput opens the partitions lo to hi-1 of a side input of the stage, one after another. The caller closes it.
	SideInput func(exchange, lo, hi int) (Source, error)
	// SideInputFor returns SideInput for another coroutine: see Guests.
	SideInputFor func(*coro.Coroutine) func(exchange, lo, hi int) (Source, error)
	// Writers identifies the attempts whose blocks of an exchange the task reads.
	Writers func(exchange int) string
	// Shared holds what all attempts at the stage share within the process, such as lookup tables and the permits of calls.
	Shared *State
	// Kept holds what the attempts of a process share over the rounds of a loop. It is nil outside loops.
	Kept *State
	// Sides holds the tables that the attempts of the process share, also across stages.
	Sides *SideTables
	// Fetches is set in a loop if some of the blocks that the task reads are on other workers.
	Fetches bool
	// ObservePart, unless it is nil, is called at the start of each part of a step that the stage's attempts may divide among them, such as
	// reading a lookup's table. A step begins with part 0. Its result is called at the part's end.
	ObservePart func(part int) (end func())
	// Rounds and Converged say how the loop has ended whose outcome the stage reads. Within a loop, Rounds is the
	// number of finished rounds.
	Rounds    int
	Converged bool
	// Job is the ID of the job.
	Job string
	// Published are the sinks that the job skips, because an earlier try has written them.
	Published []int
	// Limits makes calls wait for their rate limits.
	Limits *ratelimit.Client
	// OpenSaved opens saved results. It blocks.
	OpenSaved func(context.Context, SavedSpec) (SavedStore, error)
	// CountedElsewhere are the nodes whose records are counted by another stage with the same root. User code cannot change
	// its counters there.
	CountedElsewhere []int
	// CountedForLater are the nodes whose records this stage counts for a later one with the same root. They go on even if
	// no consumer wants more.
	CountedForLater []int
	// Progress counts rows and bytes while the attempt runs. Other goroutines may read it.
	Progress *Progress
	// Quarantined is how many occurrences of each record to skip in the input. Skipping one decrements its count. It may be nil.
	Quarantined RecordSet
	// VerifiesGuess makes the run end with ErrWrongGuess unless it skips all records with a watched content. A search
	// ignores it.
	VerifiesGuess bool
	// Search makes the run a search for records on which functions fail. It is nil for other runs.
	Search *Failures
	// Rejected are the records that the run has left out before they had any effect, except those in Quarantined.
	Rejected Failures
	// Records is how many records the root has yielded or rejected. It is valid if CountsRecords is set.
	Records       int64
	CountsRecords bool
	// LastBatchRows is the size of the root's latest batch, and zero at the end of its input. So it is positive after a
	// run that a Limit has ended early.
	LastBatchRows int
	// MaxFailed is how many records may be quarantined.
	MaxFailed int
	// Check makes the run test folds: see package check. Such a run takes many times as long.
	Check bool
	// Profile is set while the process records a CPU profile. The run then adds the label "operator" to the profiler's labels in Context
	// whenever records enter another operator, and restores those of Context when it ends.
	Profile bool
	// Summers compute the checksums of the next run.
	Summers []*Summer
	// Warnings collects what operators want the job's summary to say.
	Warnings warning.Set
	// JoinRows counts the rows of joins and their key filters: see CountOf.
	JoinRows tally.Variables

	program Program // of the last call of Run or Guard
	failure error   // of the last call of Run or Guard
	run             // the state of the run in progress

	// Any goroutine of the job's functions may use these.
	counters        counters
	loggers         sync.Map // of *slog.Logger, by *Operator
	failedElsewhere atomic.Pointer[error]

	metrics                plan.Metrics
	nanosByNode            map[int]int64 // see OperatorTimes
	samplings              int64         // counts its changes
	frequent               []plan.Frequent
	folded                 []*plan.Folded
	ticks                  int64              // finished so far
	published              int64              // those of them that Progress.Ticks has
	views                  Views              // bytes of which records may be views
	dropped                int64              // views.made at the last dropViews
	dictionaries           []dictionary       // by column; views has counted them
	sideCache              map[sideUse]any    // what operators have built from side inputs, cached until the attempt ends
	guards                 map[int]*sideGuard // of these side inputs, by node
	sideBytes              int64              // taken from the share for sideCache
	sourceBytes, sinkBytes atomic.Int64       // see Buffers
	sourceRecord           int64              // largeRecord of the source's current batch
}

// run is the state of one run of a stage. Program.Run begins and ends it.
type run struct {
	stage        *plan.Stage             // nil in Guard
	labels       map[int]context.Context // of the nodes, for profiles
	labelledNode int                     // see label
	root         int                     // the node that records come from
	op           int                     // the node whose code is running
	inputs       map[int]Ownership       // how each node gets its records
	singly       bool                    // functions get no record before the results of the last one were taken
	limited      bool                    // an operator may want no more records before the end
	anyOrder     bool                    // no result depends on the order in which records leave the root
	source       Source                  // that the current record came from
	row          int                     // of the current record, in the last batch of source; negative if there is no current record
	record       func() any              // returns the current record; nil if the root does not pass on what it reads
	key          func() any              // returns the current key of a function of many records; nil if there is none
	inGroup      bool                    // the root's function has a group that may be quarantined
	emitting     int                     // functions that are passing on a vector while they run: see emitted
	aborted      error                   // the error that unwinds the run
	atEnd        []func()                // release what the run holds, however it ends
	combiners    []Combiner              // of the run, for Task.EmptyLargest
	feeds        []*Feed                 // of the run
	holders      []holder                // see onDropViews
	savepoints   []savepoint             // of consumers, for Search
	state        State                   // see RunState
}

// end releases what a run holds.
func (r *run) end() {
	for _, f := range r.atEnd {
		f()
	}
	*r = run{}
}

// AtEnd registers a function that releases what the run holds. It is called however the run ends.
func (t *Task) AtEnd(release func()) { t.atEnd = append(t.atEnd, release) }

// RunState returns what the operators of the current run share.
func (t *Task) RunState() *State { return &t.state }

// Program returns the job's operators.
func (t *Task) Program() Program { return t.program }

// Stage returns the stage that is running.
func (t *Task) Stage() *plan.Stage { return t.stage }

// AnyOrder reports whether no result depends on the order in which records leave the stage's root.
func (t *Task) AnyOrder() bool { return t.anyOrder }

// Failure returns the error of the last run. It is for callers that do not return from Run because user code has ended the
// goroutine.
func (t *Task) Failure() error { return t.failure }

// Metrics returns what has been counted so far.
func (t *Task) Metrics() plan.Metrics { return t.metrics }

// CountCalls copies the counts of calls from Progress to the metrics. It follows the task's last call.
func (t *Task) CountCalls() { t.metrics.Calls = t.Progress.Calls.Load() }

// AddFrequent reports a key that many of the records have that a run has sent to an exchange.
func (t *Task) AddFrequent(key plan.Frequent) { t.frequent = append(t.frequent, key) }

// Frequent returns the most common keys among the records that the runs sent to exchanges.
func (t *Task) Frequent() []plan.Frequent { return t.frequent }

// Folded returns what the runs' combiners have folded for an exchange, so that another one can add to it.
func (t *Task) Folded(exchange int) *plan.Folded {
	for _, f := range t.folded {
		if f.Exchange == exchange {
			return f
		}
	}
	t.folded = append(t.folded, &plan.Folded{Exchange: exchange})
	return t.folded[len(t.folded)-1]
}

// AllFolded returns that for all exchanges.
func (t *Task) AllFolded() []*plan.Folded { return t.folded }

// Do runs f, which may block, on another goroutine. Other coroutines use the core in the meantime.
func (t *Task) Do(f func() error) error {
	t.PublishTicks() // a new quantum begins afterwards, and may never be used up
	return coro.Do(t.Coroutine, f)
}

// Place returns the place of this run's records in an exchange that the task writes or samples. Places compare as bytes in the
// order in which a reader gets the blocks: by the stage that writes them, and then by Ordinal or Origin, which the caller passes.
func (t *Task) Place(exchange, number int) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, uint32(t.WriterStage(exchange))), uint32(number))
}
