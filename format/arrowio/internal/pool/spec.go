// Package pool is the operator that exchanges batches with long-lived programs. In each task a stream collects records into batches, and passes
// on their answers in order. All tasks of a process send their batches to one pool, which is a resource of the job. It gives each batch to the
// next free program, and starts programs again that die.
//
// A Protocol encodes the batches: package arrowio has it, and the public API. docs/guide/models.md describes what a program has to do.
package pool

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/format/internal/arrowconv"
	"fletch/format/internal/form"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/plan"
)

const (
	defaultBatchRows = 64
	defaultTimeout   = 10 * time.Minute
	maxProcesses     = 1024
)

// Config is an arrowio.Program.
type Config struct {
	Command     []string
	Processes   int
	MemoryBytes int64
	BatchRows   int
	Timeout     time.Duration
	Version     string
}

// Protocol is the encoding of the batches to and from one process.
type Protocol interface {
	// Encode returns the bytes of the next request.
	Encode(request arrow.Record) ([]byte, error)
	// Decode reads the answer to a request with so many rows. It returns io.EOF if the program has ended its stream.
	Decode(rows int) (arrow.Record, []arrowconv.BadRow, error)
}

// NewProtocol returns the protocol of a process with the given output. Log takes what the process prints there besides its answers.
type NewProtocol func(request, answer *exec.Type, output *bufio.Reader, log func([]byte)) Protocol

// Spec is a pool as a job declares it.
type Spec struct {
	Config
	job             *engine.Job
	request, answer *exec.Type
	newProtocol     NewProtocol
	resource        exec.Resource
	mistake         error
}

// NewSpec declares a pool. Its mistakes become those of the operators that use it.
func NewSpec(job *engine.Job, c Config, request, answer reflect.Type, newProtocol NewProtocol) *Spec {
	c.Command, c.BatchRows, c.Timeout = slices.Clone(c.Command), cmp.Or(c.BatchRows, defaultBatchRows), cmp.Or(c.Timeout, defaultTimeout)
	s := &Spec{Config: c, job: job, newProtocol: newProtocol}
	s.require(len(c.Command) > 0 && c.Command[0] != "", "the program has no Command")
	s.require(c.Processes >= 0 && c.Processes <= maxProcesses, "Processes is %d, but must be from 0 to %d", c.Processes, maxProcesses)
	s.require(c.MemoryBytes >= 0 && c.MemoryBytes <= budget.MaxReserved, "MemoryBytes is %d: give a number of bytes, such as 500<<20", c.MemoryBytes)
	s.require(c.BatchRows > 0 && c.Timeout > 0, "BatchRows and Timeout must not be negative")
	s.request, s.answer = s.columnsOf(request), s.columnsOf(answer)
	s.resource = exec.Resource{Name: "the pool of " + s.name(), Attached: true, Open: func(context.Context) (any, error) { return newPool(s), nil }}
	return s
}

func (s *Spec) require(ok bool, format string, args ...any) {
	if !ok {
		s.mistake = errors.Join(s.mistake, fmt.Errorf(format, args...))
	}
}

// columnsOf returns a type with the columns that it has in files.
func (s *Spec) columnsOf(t reflect.Type) *exec.Type {
	codec, err := form.Write(t, new(form.Sink), nil)
	if s.require(err == nil, "%w", err); err != nil {
		return nil
	}
	return exec.TypeWith(codec)
}

// name returns the command for messages, with its first argument if that may be a script.
func (s *Spec) name() string {
	words := s.Command[:min(len(s.Command), 2)]
	if len(words) == 2 && strings.HasPrefix(words[1], "-") {
		words = words[:1]
	}
	return strings.Join(words, " ")
}

// Functions are those of arrowio.PipeWith. Each stores its result at its first argument.
type Functions struct {
	Request func(request, rec unsafe.Pointer)
	Merge   func(result, rec, answer unsafe.Pointer)
}

// Attach makes a job's latest operator, which is a Map, one that uses the pool. If f is nil, its records are the requests, and its results
// the answers.
func (s *Spec) Attach(job *engine.Job, name string, f *Functions) {
	ops := job.Program()
	op := ops[len(ops)-1]
	switch op.Op = name; {
	case s == nil || s.job != job:
		op.Mistake = errors.New("the pool does not belong to this job: declare it with NewPool")
	case f != nil && (f.Request == nil || f.Merge == nil):
		op.Mistake = errors.New("the function is nil")
	case s.mistake != nil:
		op.Mistake = s.mistake
	default:
		options := fmt.Appendf(nil, "%s %q %q %d %v %v", op.Options, s.Command, s.Version, s.BatchRows, s.request.Schema(), s.answer.Schema())
		op.Options = fmt.Sprintf("%.16x", sha256.Sum256(options))
		op.Order = plan.Varies // a model may sample, or round differently on another machine
		op.Uses, s.resource.Owner = &s.resource, op.Resources
		op.Link = func(t *exec.Task, to exec.Stream) exec.Stream { return newStream(t, op, s, f, to) }
	}
}
