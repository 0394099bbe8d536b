package arrowio

import (
	"reflect"
	"time"
	"unsafe"

	"fletch/engine"
	"fletch/format/arrowio/internal/pool"
)

// Program describes the processes of a Pool. Each reads an Arrow stream from its standard input, and writes one to its
// standard output: for each batch, one batch with the same number of rows. docs/guide/models.md has an example in
// Python.
//
// A process gets the job's variables and secrets, PYTHONUNBUFFERED=1, and its share of the cores in OMP_NUM_THREADS
// unless that is set. It has five seconds to exit after its input closes. Then its process group is killed.
//
// # Failures
//
// If a process dies or times out, a new one gets the batch, with a warning. If that dies too, the records are sent one
// by one. A record on which a process dies twice fails, and so does one whose answer does not fit its field. Both can
// be quarantined. Their position in the quarantine file counts the records that the task has sent.
//
// Nothing is quarantined if the program is considered broken: if it fails to start, dies on records that it has
// answered before, or has never answered and times out or dies on three records. Each worker judges its own processes,
// so one that has seen only one or two records blames these. The job also fails if a program prints into its stream,
// omits a column, or returns another number of rows or more than 256 MiB.
//
// If a function between the pool and the next shuffle fails, the task sends its records again one by one to find the
// cause. A checkpoint after the pool avoids that.
type Program struct {
	// Command is the program with its arguments. No shell is involved. On a cluster, ship scripts with fletch submit --file.
	Command []string
	// Processes is how many run on each worker. They are numbered from 0 in the variable FLETCH_POOL_INDEX. Default:
	// one for each core, as far as the job's memory has room for them; some are stopped while another pool, resource or
	// job needs their memory.
	Processes int
	// MemoryBytes is what each process takes. While the pool is open, tasks have that much less of the job's memory. It
	// is not enforced. The engine keeps an eighth of --memory, and at least 64 MiB; a job that declares more than the
	// rest runs with a warning.
	MemoryBytes int64
	// BatchRows is the number of records in a batch. A batch ends early at 8 MiB, and at the end of a part. Default: 64.
	BatchRows int
	// Timeout is how long the answer to a batch may take. Before a process first reads its input, it has an hour. Default: 10 minutes.
	// A worker's --stuck-after applies to neither wait.
	Timeout time.Duration
	// Version names what the command does not show, such as the model's revision. Checkpoints of another version are not resumed.
	Version string
}

// Pool is a set of long-lived programs that answer requests of type Q with values of type A. Both have the columns that
// Write gives them, and answers are converted as Read does. But an answer must have all its columns, a single one may
// have any name if A is not a struct, and doubles are rounded for a float32. The case of their names is ignored. Answer
// with a null (engine.Optional) for no result, and with a list for several.
type Pool[Q, A any] struct {
	_    [0]func(Q) A
	spec *pool.Spec
}

// NewPool declares a pool. All tasks of a worker share its programs. These start when they are first needed, and again
// if they die. They end when the stages that use them are done or have run no task for 30 seconds, or the job ends or
// is killed.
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
