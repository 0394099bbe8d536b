// Package multijoin runs an inner join of several inputs as a chain of the joins of package join. A Query has the inputs and conditions,
// and no order. Once the planner has chosen one, a chain derives each join's keys, tests and record types from it. Nothing here reads records
// except to copy them, and nothing decides: see plan.MultiJoin.
package multijoin

import (
	"fmt"
	"reflect"
	"slices"
	"sync"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/field"
	"fletch/internal/plan"
)

// Query is the inputs and conditions of a join. It does not change while the job runs.
type Query struct {
	Out    *exec.Type
	Inputs []Input
	// Keys are the sets of fields that must be equal: what the conditions say, and what follows from them.
	Keys  [][]Field
	Tests []Test

	// Placeholder is the result in which the job's function has named the fields. Naming is held while a checked run changes it.
	Placeholder field.Record
	Naming      *sync.Mutex
}

// Input is one of the joined datasets.
type Input struct {
	Type   *exec.Type
	Offset uintptr // of its record in a result
	Varies bool    // from round to round of a loop
}

// Field is a field of an input's records.
type Field struct {
	Input int
	field.Place
}

// Test is a function of the job that takes a field of each of two inputs.
type Test struct {
	Fields [2]Field
	Call   func(a, b unsafe.Pointer) bool
}

// Equate adds the condition that two fields are equal.
func (q *Query) Equate(a, b Field) {
	i, k := q.keyOf(a), q.keyOf(b)
	if i != k {
		q.Keys[i] = append(q.Keys[i], q.Keys[k]...)
		q.Keys = slices.Delete(q.Keys, k, k+1)
	}
}

// keyOf returns the number of the key that has a field. It adds a key if none has.
func (q *Query) keyOf(f Field) int {
	isSame := func(other Field) bool { return other.Input == f.Input && other.KeyField == f.KeyField }
	for i, key := range q.Keys {
		if slices.ContainsFunc(key, isSame) {
			return i
		}
	}
	q.Keys = append(q.Keys, []Field{f})
	return len(q.Keys) - 1
}

// Describe returns what the planner needs to know.
func (q *Query) Describe() *plan.MultiJoin {
	m := &plan.MultiJoin{Keys: make([]plan.InputSet, len(q.Keys))}
	for i, key := range q.Keys {
		for _, f := range key {
			m.Keys[i] = m.Keys[i].With(f.Input)
		}
	}
	return m
}

// Signature identifies the fields that the conditions name.
func (q *Query) Signature() string {
	describe := func(fields ...Field) (text string) {
		for _, f := range fields {
			text += fmt.Sprint(f.Input, field.Signature(f.KeyField))
		}
		return text
	}
	var parts []string
	for _, in := range q.Inputs {
		parts = append(parts, fmt.Sprint("at ", in.Offset))
	}
	for _, key := range q.Keys {
		parts = append(parts, "equal "+describe(key...))
	}
	for _, test := range q.Tests {
		parts = append(parts, "if "+describe(test.Fields[:]...))
	}
	return fmt.Sprint(parts)
}

// row is the type of the records that some joined inputs make.
type row struct {
	*exec.Type
	inputs  []int
	offsets map[int]uintptr // by input
}

// rowOf returns the records of the first inputs of an order. A row of several inputs begins with the row of all but the last, so a join
// makes it with two copies. Only the row of all inputs, which is the job's own type, may differ.
func (q *Query) rowOf(inputs []int) (row, error) {
	switch len(inputs) {
	case 1:
		return q.input(inputs[0]), nil
	case len(q.Inputs):
		return q.result(inputs), nil
	}
	fields := make([]reflect.StructField, len(inputs))
	for i, input := range inputs {
		fields[i] = reflect.StructField{Name: fmt.Sprint("Input", input), Type: q.Inputs[input].Type.Type}
	}
	r, typ := row{inputs: inputs, offsets: map[int]uintptr{}}, reflect.StructOf(fields)
	for i, input := range inputs {
		r.offsets[input] = typ.Field(i).Offset
	}
	var err error
	r.Type, err = exec.TypeOf(typ)
	return r, err
}

// input returns the records of one input as a row.
func (q *Query) input(number int) row {
	return row{Type: q.Inputs[number].Type, inputs: []int{number}, offsets: map[int]uintptr{number: 0}}
}

// result returns the job's own type as a row of some inputs.
func (q *Query) result(inputs []int) row {
	r := row{Type: q.Out, inputs: inputs, offsets: map[int]uintptr{}}
	for _, input := range inputs {
		r.offsets[input] = q.Inputs[input].Offset
	}
	return r
}

// fields returns those fields of a key that the row has.
func (r row) fields(key []Field) (places []field.Place) {
	for _, f := range key {
		if r.has(f) {
			places = append(places, r.place(f))
		}
	}
	return places
}

func (r row) has(f Field) bool { return slices.Contains(r.inputs, f.Input) }

// place returns where a field is in the row.
func (r row) place(f Field) field.Place {
	offset, moved := r.offsets[f.Input], field.Place{KeyField: f.KeyField}
	moved.Offset += offset
	for _, flag := range f.Valid {
		moved.Valid = append(moved.Valid, flag+offset)
	}
	return moved
}
