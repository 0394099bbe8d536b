package arrowio

import (
	"reflect"
	"time"
	"unsafe"

	"fletch/engine"
	"fletch/format/arrowio/internal/pool"
)

// Program describes the processes of a Pool. Each reads an Arrow stream from its standard input, and writes one to its standard output: for
// each batch, one batch with the same number of rows. docs/guide/models.md has an example in Python, and docs/reference/models.md says
// what happens after failures.
type Program struct {
	// Command is the program with its arguments. No shell is involved. On a cluster, ship scripts with fletch submit --file.
	Command []string
	// Processes is how many run on each worker. They are numbered from 0 in the variable FLETCH_POOL_INDEX. Default: one for each core, as
	// far as the job's memory has room for them.
	Processes int
	// MemoryBytes is what each process takes. While the pool is open, tasks have that much less of the job's memory. It is not enforced.
	MemoryBytes int64
	// BatchRows is the number of records in a batch. A batch ends early at 8 MiB, and at the end of a part. Default: 64.
	BatchRows int
	// Timeout is how long the answer to a batch may take. Before a process first reads its input, it has an hour. Default: 10 minutes.
	Timeout time.Duration
	// Version names what the command does not show, such as the model's revision. Checkpoints of another version are not resumed.
	Version string
}

// Pool is a set of long-lived programs that answer requests of type Q with values of type A. Both have the columns that Write gives them,
// and answers are converted as Read does. But an answer must have all its columns, a single one may have any name if A is not a struct, and
// doubles are rounded for a float32.
type Pool[Q, A any] struct {
	_    [0]func(Q) A
	spec *pool.Spec
}

// NewPool declares a pool. All tasks of a worker share its programs. These start when they are first needed, and again if they die. They end
// when the stages that use them are done, or the job ends or is killed.
func NewPool[Q, A any](job *engine.Job, program Program) Pool[Q, A] {
	return Pool[Q, A]{spec: pool.NewSpec(job, pool.Config(program), reflect.TypeFor[Q](), reflect.TypeFor[A](), newProtocol)}
}

// Pipe sends the records to the programs of a pool, and returns the answers in the same order. A record may be sent more than once. One that
// keeps killing the program fails the job, unless it can be quarantined.
func Pipe[Q, A any](in engine.Dataset[Q], through Pool[Q, A]) engine.Dataset[A] {
	out := engine.Map(in, func(Q) (_ A) { return })
	through.spec.Attach(in.Job(), "arrowio.Pipe", nil)
	return out
}

// PipeWith is Pipe for records of which the program needs only a part. It sends what request returns, and returns what merge makes of each
// record and its answer.
func PipeWith[T, Q, A, U any](in engine.Dataset[T], through Pool[Q, A], request func(T) Q, merge func(T, A) U) engine.Dataset[U] {
	out, f := engine.Map(in, func(T) (_ U) { return }), new(pool.Functions)
	if request != nil && merge != nil {
		f.Request = func(to, rec unsafe.Pointer) { *(*Q)(to) = request(*(*T)(rec)) }
		f.Merge = func(to, rec, answer unsafe.Pointer) { *(*U)(to) = merge(*(*T)(rec), *(*A)(answer)) }
	}
	through.spec.Attach(in.Job(), "arrowio.PipeWith", f)
	return out
}
