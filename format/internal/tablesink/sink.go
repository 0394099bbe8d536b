package tablesink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/format/internal/form"
	"fletch/format/internal/table"
	options "fletch/format/sink"
	"fletch/internal/base/plan"
)

// CreateOption is the name of an option that both formats have, for sink.Own.
const CreateOption = "Create()"

const defaultFileBytes = 256 << 20

// Target is the table of a sink.
type Target struct {
	Op   string // such as "delta.Write"
	Name string
	// Format gets the name, which is made absolute unless it is a URL.
	Format func(name string) Format
	// Within is where the directory _fletch is, such as "/data". By default, that is the table's root.
	Within  string
	Shelter Shelter
	Err     error
}

// Write writes a dataset to a table.
func Write[T any](in engine.Dataset[T], to Target, set []options.Option) {
	d := &declaration{within: to.Within, shelter: to.Shelter}
	engine.To(in, engine.Sink[T](d.declare(reflect.TypeFor[T](), to, set)))
	d.attach(in.Job().Program(), to)
}

// declaration is what a job says about a sink.
type declaration struct {
	records   *arrow.Schema
	mode      Mode
	create    bool
	by        []string
	fileBytes int64
	exchange  *exec.Operator
	earlier   exec.Program // the operators before the sink

	within  string // see Target
	shelter Shelter

	// runFolders has the side directory for each table.Store. It remembers the versions of the run records, which saves requests.
	runFolders sync.Map
	// found says that the table existed when its state was last read.
	found atomic.Bool
}

func (d *declaration) declare(typ reflect.Type, to Target, set []options.Option) form.Sink {
	out := options.ApplyPacked(form.Sink{Op: to.Op, Err: to.Err}, set...)
	given := out.Location
	out.Location = plan.Location{Path: to.Name, Table: true, Suffix: plan.TableSuffix}
	d.create, d.by, d.fileBytes = options.Has(to.Op, CreateOption, set...), given.By, cmp.Or(given.FileBytes, defaultFileBytes)
	var mistake error
	switch {
	case to.Name == plan.Stdio:
		mistake = errors.New("a table can't be written to standard output: name its directory")
	case typ.Kind() == reflect.Map || typ.Kind() == reflect.Interface:
		mistake = errors.New("the columns of a table need a struct as the type of the records")
	case given.FileRows > 0 || given.Files > 0:
		mistake = errors.New("the files of a table are cut by size: replace sink.FileRows or sink.Files by sink.FileSize")
	case given.CopyOf != "":
		mistake = errors.New("a table keeps its positions when it is replaced: leave out sink.CopyOf")
	case given.ReplacesPartitions:
		d.mode = ReplacePartitions
	case given.Mode == plan.Replace:
		d.mode = Replace
	}
	if codec, err := form.Write(typ, &out, set); err == nil && mistake == nil { // otherwise To says why the type is not supported
		d.records = codec.Schema()
		_, mistake = EncodingOf(d.records)
	}
	out.Err = errors.Join(out.Err, mistake)
	return out
}

// attach makes the job's latest operator a connector.
func (d *declaration) attach(program exec.Program, to Target) {
	op := program[len(program)-1]
	d.exchange, d.earlier = program[op.ID-1], program[:op.ID]
	// With Replaces, the retry of one day's run would be skipped once the next day's has succeeded.
	effects := [...]plan.Effect{Append: plan.Appends, Replace: plan.Replaces, ReplacePartitions: plan.Upserts}
	op.Connector = &plan.Connector{Name: (&plan.Input{Patterns: []string{to.Name}}).Name(), Effect: effects[d.mode], State: true}
	op.Steps = &exec.Connector{In: func(g *plan.Graph) *exec.Connector {
		n := &g.Nodes[op.ID]
		s := &sink{declaration: d, lastCalls: new(lastCalls), format: to.Format(n.Sink.Path), graph: g, node: n}
		return s.steps()
	}}
}

// sink is a declaration in a submitted job.
type sink struct {
	*declaration
	*lastCalls
	format Format
	graph  *plan.Graph
	node   *plan.Node
	spared map[string]bool // the partitions that its commits leave as they are
	run    plan.RunCommit
}

// lastCalls has the results that the next commit builds on. A sink shares them with those of For and Sparing.
type lastCalls struct {
	audited  atomic.Pointer[audited]
	received atomic.Pointer[received]
}

func (s *sink) steps() *exec.Connector {
	return &exec.Connector{
		Begin: s.begin, Cleanup: s.cleanup, Load: s.loadValue, Swap: s.swapValue, CheckConditions: s.checkConditions,
		Audit: s.audit, Written: s.written, Sparing: s.sparing, For: s.forRun, CheckRemoval: s.checkRemoval,
		Commit: func(ctx context.Context, id string, receipts []string) error {
			return s.commit(ctx, id, receipts, change{})
		},
		Open: func(t *exec.Task, id, _ string) exec.Transfer {
			o, err := s.newOutput(t, id)
			return &transfer{output: o, err: err}
		},
		Route: func(t *exec.Task, id string, to exec.Shuffled) (exec.Transfer, error) {
			o, err := s.newOutput(t, id)
			if err != nil {
				return nil, err
			}
			return newRouter(o, to)
		},
	}
}

// checkMode returns an error if the sink would remove rows that the job needs.
func (s *sink) checkMode() error {
	if s.mode == ReplacePartitions && s.graph.OnlyNew() {
		return table.Errorf("the job reads only what is new, so ReplacePartitions() would remove the rows of " +
			"earlier runs: append instead")
	}
	return s.checkNames()
}

// open returns the head of the table, which it creates if the job asks for that.
func (s *sink) open(ctx context.Context) (Head, error) {
	if err := s.checkMode(); err != nil {
		return nil, err
	}
	head, err := s.format.Open(ctx)
	switch {
	case !errors.Is(err, ErrNoTable):
		return head, err
	case !s.create:
		return nil, fmt.Errorf("%w: check its name, or add the option %s", err, CreateOption)
	}
	e, err := EncodingOf(s.records)
	if err != nil {
		return nil, err
	}
	d, err := definitionOf(e, s.by)
	if err == nil {
		err = s.check(d)
	}
	if err == nil {
		err = s.format.Create(ctx, d)
	}
	if err != nil {
		return nil, fmt.Errorf("create the table: %w", err)
	}
	return s.format.Open(ctx)
}

// check returns an error unless the job can write a table.
func (s *sink) check(d *Definition) error {
	given, err := d.parse(s.by)
	switch has := d.by(d.Partitions); {
	case err != nil:
		return err
	case len(given) > 0 && !slices.Equal(d.by(given), has):
		return table.Errorf("the table is partitioned by %q, not by %q: leave out sink.By, correct it, or write to a new table", has, s.by)
	case s.mode == ReplacePartitions && len(has) == 0:
		return table.Errorf("the table has no partitions, so ReplacePartitions() would remove all its rows: partition " +
			"a new table with sink.By, or use sink.Replace() if each run should replace the whole table")
	}
	_, _, err = s.bind(d)
	return err
}

// checkExisting is check for a table that exists. A job with Create may not expect that, as when a failed run has left an empty table.
func (s *sink) checkExisting(d *Definition) error {
	err := s.check(d)
	if err != nil && s.create {
		return fmt.Errorf("the table already exists, and %s does not alter it: %w", CreateOption, err)
	}
	return err
}

func (s *sink) bind(d *Definition) (*binding, *partitioner, error) {
	b, err := bind(s.records, d)
	if err != nil {
		return nil, nil, err
	}
	p, err := newPartitioner(s.format, d, b)
	return b, p, err
}
