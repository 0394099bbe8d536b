package engine

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/internal/callsite"
	"fletch/engine/internal/operator/call"
	"fletch/engine/internal/operator/lookup"
	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/jobflags"
	"fletch/internal/base/text/truncate"
)

// Job is a graph of datasets. One goroutine builds it, and it does not change afterwards.
type Job struct {
	name      string
	submitted time.Time
	ops       exec.Program
	origins   []callsite.Origin // by node
	errs      []error
	running   atomic.Int64 // see exec.Operator
	resources exec.Resources

	declare  func(args []string) (*Job, error) // has made the job; nil unless Declare has called it
	line     jobflags.CommandLine
	readTime atomic.Bool // Submitted was called
	loop     *loop       // nil unless the body of an Iterate is running

	ignoredFlags []string // see IgnoreFlags

	lookups   []*lookup.Operator // those that the next operator may read
	calls     []*call.Operator
	callSites map[[2]string]string // of the operators that make calls, by name and version
	spares    int                  // of its nodes: see dataset.spare
	untyped   map[int]bool         // the nodes whose type is wrong
	sums      []func()             // each stores the hashes of the records that a source generates
}

// NewJob returns a job without datasets.
func NewJob(name string) *Job {
	j := &Job{name: name, submitted: submission()}
	if name == "" {
		j.errs = append(j.errs, fmt.Errorf("NewJob (%s): a job needs a name", callsite.Caller()))
	}
	return j
}

// Name returns the job's name.
func (j *Job) Name() string { return j.name }

// Submitted returns when the job was submitted, in UTC. Use it for what depends on the time, such as yesterday's records: on a cluster it
// is the same in every process and every attempt, while time.Now differs. For a job that runs in the process that made it, it is the time
// of NewJob, unless DeclareAt sets another one. A resumed job has the time of its first run.
func (j *Job) Submitted() time.Time {
	j.readTime.Store(true)
	return j.submitted
}

// UsesTime reports whether Submitted has been called.
//
// UsesTime is not an API: it is exported for Fletch's own packages.
func (j *Job) UsesTime() bool { return j.readTime.Load() }

// Err returns all mistakes in the graph, each with the file and line of its operator, or nil.
func (j *Job) Err() error {
	errs := slices.Concat(j.errs, j.lostPartitions())
	for _, op := range j.ops {
		if op.Mistake != nil {
			errs = append(errs, fmt.Errorf("%s: %w", op.String(), op.Mistake))
		}
	}
	if len(errs) > 0 {
		return fault.WithClass(fault.Permanent, errors.Join(errs...))
	}
	return fault.WithClass(fault.Permanent, j.graph().Validate())
}

// Graph describes the job without its code.
func (j *Job) Graph() (*plan.Graph, error) {
	if err := j.Err(); err != nil {
		return nil, err
	}
	return j.graphWithFlags(), nil
}

// Submission is like Graph, but also includes the hashes that Match compares on a cluster. To compute them, it reads all records passed to
// FromSlice.
func (j *Job) Submission() (*plan.Graph, error) {
	if err := j.Err(); err != nil {
		return nil, err
	}
	for _, sum := range j.sums {
		sum()
	}
	g := j.graphWithFlags()
	g.Submitted = j.submitted.UnixNano()
	return g, nil
}

// Match checks that the job matches the submitted graph, which came from another call of the job's function. Numeric arguments, such as the
// seed of a Sample, are replaced by the submitted ones. Any other difference is an error.
func (j *Job) Match(submitted *plan.Graph) error {
	if err := j.Err(); err != nil {
		return err
	}
	for _, sum := range j.sums {
		sum()
	}
	if err := plan.Diff(submitted, j.graph()); err != nil {
		return fault.WithClass(fault.Permanent, err)
	}
	for i, op := range j.ops {
		if given := submitted.Nodes[i].Given; len(given) == len(op.Given) {
			op.Given = given
		}
		op.Calls = submitted.Nodes[i].Calls // its path is absolute
	}
	return nil
}

func (j *Job) graph() *plan.Graph {
	g := &plan.Graph{Job: j.name, Nodes: make([]plan.Node, len(j.ops))}
	g.Args = fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", j.line.Args)))
	for i, op := range j.ops {
		g.Nodes[i] = op.Node
	}
	for _, c := range j.calls { // these options depend on later operators
		addOptions(&g.Nodes[c.Node], c.Options(j.ops))
	}
	return g
}

// Program returns the job's executable operators, indexed by node. Many tasks can run it at once.
func (j *Job) Program() exec.Program { return j.ops }

// Dataset is a collection of records of type T. All operators that read it get the same records, even if its functions
// draw random numbers. These may run again, as after a failure, but only the results of one execution count.
type Dataset[T any] struct {
	_ [0]*T // datasets of different types must not be convertible
	d dataset
}

// Job returns the job that the dataset belongs to.
func (d Dataset[T]) Job() *Job { return d.d.job }

// dataset is a Dataset of any type. Go compiles generic code again for each type of a job, whenever the job changes, so the operators' generic
// functions do little more than to call methods of this type.
type dataset struct {
	job  *Job
	node int
	typ  *exec.Type // nil if the type is not supported; the job then has an error
}

func (d dataset) op() *exec.Operator { return d.job.ops[d.node] }

// require records a mistake of the dataset's operator unless ok.
func (d dataset) require(ok bool, format string, args ...any) {
	if !ok {
		d.job.mistake(d.op(), fmt.Errorf(format, args...))
	}
}

// add appends an operator with records of a type, and fills in what every node has. The first error in wrong is the operator's
// mistake. An error about its type counts only if there is no other, because it often follows from one.
func (j *Job) add(op *exec.Operator, out reflect.Type, wrong ...error) dataset {
	if j == nil {
		panic(fmt.Sprintf("engine: %s (%s) is given the zero value of a dataset or a job", cmp.Or(callsite.Library(op.Op), op.Op), callsite.Caller()))
	}
	if j.running.Load() > 0 && exec.InTask() {
		panic(fmt.Sprintf("%s (%s) is called while the job runs, where it has no effect: call operators in the function that makes the job, "+
			"not in those that the job runs", cmp.Or(callsite.Library(op.Op), op.Op), callsite.Caller()))
	}
	op.ID, op.Site, op.Running, op.Resources = len(j.ops), callsite.Caller(), &j.running, &j.resources
	op.Library = callsite.Library(op.Op)
	var err error
	var nulls string
	if op.Out, err = exec.TypeOf(out); err == nil {
		op.Type, nulls = describe(op.Out.Schema()), nullable(op.Out.Schema().Fields(), "")
	}
	if err = cmp.Or(cmp.Or(wrong...), err); err != nil {
		j.mistype(op, err)
	}
	j.ops, j.origins = append(j.ops, op), append(j.origins, callsite.CurrentOrigin())
	return dataset{j, op.ID, op.Out}.withOptions(nulls)
}

// mistake records what is wrong with an operator.
func (j *Job) mistake(op *exec.Operator, err error) {
	j.errs = append(j.errs, fmt.Errorf("%s: %w", op.String(), err))
}

// mistype records that the type of an operator is wrong. If one of its inputs has a wrong type, that is the reason, and it is reported only
// once.
func (j *Job) mistype(op *exec.Operator, err error) {
	if !slices.ContainsFunc(op.Inputs, func(id int) bool { return j.untyped[id] }) {
		j.mistake(op, err)
	}
	if j.untyped == nil {
		j.untyped = map[int]bool{}
	}
	j.untyped[op.ID] = true
}

var errNilFunction = errors.New("the function is nil")

// given returns the mistake of a function that is nil.
func given(ok bool) error {
	if ok {
		return nil
	}
	return errNilFunction
}

// describe writes a schema on one line.
func describe(s *arrow.Schema) string {
	var b strings.Builder
	for i, f := range s.Fields() {
		if i > 0 {
			b.WriteString(", ")
		}
		fmt.Fprintf(&b, "%s: %v", f.Name, f.Type)
	}
	// A plan limits the text, which thousands of columns exceed. The hash still tells types apart.
	const most, kept = 65_536, 60_000
	if text := b.String(); len(text) > most {
		return fmt.Sprintf("%s... (%x)", truncate.Prefix(text, kept), sha256.Sum256([]byte(text)))
	}
	return b.String()
}

// Helper marks the function that calls it as a helper, as testing.T.Helper does. Errors, plans and profiles then name the operators that
// the function adds by the file and line of its caller. Call it first in the function, and not under a condition. Helpers
// can nest, and a function literal needs its own call.
func Helper() { callsite.MarkHelper() }
