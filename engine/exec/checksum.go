package exec

import (
	"reflect"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/rowhash"
	"fletch/internal/base/plan"
)

// Summer computes the checksum of a dataset during one run: see Task.Summers.
type Summer struct {
	plan.Summed
	Ordered bool
	// Drains makes the records of a fork flow to their end, even if no operator wants more. Otherwise the checksum is
	// unknown in that case.
	Drains bool
}

// Coverage says what the checksum of an exchange covers. That must be the same in every attempt whose functions give
// the same records, whatever its memory. The zero value covers the rows that are written, with their partitions.
type Coverage struct {
	// Input, unless it is nil, are the fields of the exchange's input that are hashed in place of the rows.
	Input []rowhash.Field
	// Counts is set if the last column says for how many equal records a row stands. Hashing those is faster than
	// hashing the input.
	Counts bool
	// Nothing is set if the rows follow from another exchange, which has a checksum and the same readers.
	Nothing bool
}

// WholeInput returns the coverage of all fields of the input, whose records have the given type.
func WholeInput(typ reflect.Type) Coverage {
	return Coverage{Input: []rowhash.Field{{Type: typ}}}
}

// summer returns the summer of a dataset, or nil.
func (t *Task) summer(d plan.Dataset) *Summer {
	for _, s := range t.Summers {
		if s.Dataset == d {
			return s
		}
	}
	return nil
}

// Repeatable reports whether the task must write the same rows in every attempt, because their checksums are compared.
// An operator must not save work by writing rows that depend on timing or memory then.
func (t *Task) Repeatable() bool { return len(t.Summers) > 0 }

// hashesRows reports whether the run computes a checksum from the batches that it writes. Equal records must have
// equal bytes then, so maps are sorted. Checksums of Go values do not depend on the order of a map.
func (t *Task) hashesRows() bool {
	return slices.ContainsFunc(t.Summers, func(s *Summer) bool { return !s.Fork && t.program[s.Node].Covers.Input == nil })
}

// writeSummed returns the consumer of the writing side of an exchange.
func (t *Task) writeSummed(op *Operator, port Port) Stream {
	s, partitions := t.summer(plan.Dataset{Node: op.ID}), t.Partitions(op.ID)
	switch {
	case s == nil:
		return op.Write(t, port, partitions)
	case op.Covers.Input == nil:
		return op.Write(t, &summedPort{Port: port, summer: s, op: op, ordinal: uint64(t.Ordinal)}, partitions)
	}
	to := op.Write(t, port, partitions)
	add := t.summing(s, t.program[op.Inputs[0]].Out, op.Covers.Input)
	return Stream{Finish: to.Finish, Consume: func(v Vector) bool {
		add(v)
		return to.Consume(v)
	}}
}

// sumFork returns the stream that feeds out with the records of a node, and hashes them if the node is a fork. It lets
// no source skip records, because which ones are skipped depends on the branches that run.
func (t *Task) sumFork(node int, out Stream) Stream {
	s, typ := t.summer(plan.Dataset{Node: node, Fork: true}), t.program[node].Out
	if s == nil {
		return out
	}
	if out.Consume == nil { // the records stay in columns
		s.Checksum = plan.Checksum{}
		return out
	}
	add, more := t.summing(s, typ, WholeInput(typ.Type).Input), true
	return Stream{Consume: func(v Vector) bool {
		add(v)
		more = more && out.Consume(v)
		if !more && !s.Drains {
			s.Checksum = plan.Checksum{}
		}
		return more || s.Drains
	}}
}

// sumsForks reports whether the run hashes a fork. The order of its records must not depend on the branches that run.
func (t *Task) sumsForks() bool {
	return slices.ContainsFunc(t.Summers, func(s *Summer) bool { return s.Fork })
}

// summing returns the function that adds some fields of a vector's records to a checksum.
func (t *Task) summing(s *Summer, typ *Type, fields []rowhash.Field) func(Vector) {
	records, err := rowhash.NewRecords(fields)
	t.AbortOn(err) // cannot fail: jobs with types that have no columns do not run
	var space [VectorRows]uint64
	return func(v Vector) {
		hashes := space[:len(v.Rows)]
		if !s.Known() || !records.Hash(hashes, v.First, typ.Size) {
			s.Checksum = plan.Checksum{}
			return
		}
		for i := range hashes {
			hashes[i] = rowhash.Mix(hashes[i], 0)
		}
		s.Checksum = s.Then(plan.ChecksumOf(hashes, s.Ordered))
	}
}

// summedPort hashes the rows of an exchange on their way to its port.
type summedPort struct {
	Port
	summer  *Summer
	op      *Operator
	ordinal uint64 // takes the place of the partition if the exchange forwards its input
	hashes  [rowhash.Rows]uint64
}

func (p *summedPort) Write(rec arrow.Record, parts []uint32) error {
	columns, rows := rec.Columns(), int(rec.NumRows())
	var counts []int64
	if p.op.Covers.Counts && rows > 0 {
		counts = countsOf(columns[len(columns)-1].Data())
		columns = columns[:len(columns)-1]
	}
	for from := 0; from < rows; from += rowhash.Rows {
		hashes := p.hashes[:min(rowhash.Rows, rows-from)]
		rowhash.Batch(hashes, columns, from)
		for i := range hashes {
			place := p.ordinal
			if parts != nil {
				place = uint64(parts[from+i])
			}
			hashes[i] = rowhash.Mix(hashes[i], place)
		}
		for i := 0; counts != nil && i < len(hashes); i++ {
			hashes[i] *= uint64(counts[from+i])
		}
		p.summer.Checksum = p.summer.Then(plan.ChecksumOf(hashes, p.summer.Ordered))
	}
	return p.Port.Write(rec, parts)
}

func (p *summedPort) Copies() bool { return Copies(p.Port) }

// countsOf returns the values of a column of int64s, or of structs that have one such field.
func countsOf(column arrow.ArrayData) []int64 {
	if children := column.Children(); len(children) > 0 {
		return countsOf(children[0])[column.Offset():]
	}
	return arrow.Int64Traits.CastFromBytes(column.Buffers()[1].Bytes())[column.Offset():]
}
