// Package multijoin runs an inner join of several inputs as a chain of the joins of package join. A Query has the inputs and conditions,
// and no order. Once the planner has chosen one, a chain derives each join's keys, tests and record types from it. Nothing here reads records
// except to copy them, and nothing decides: see plan.MultiJoin.
package multijoin

import (
	"fmt"
	"slices"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/field"
	"fletch/internal/base/plan"
)

// Query is the inputs and conditions of a join. It does not change while the job runs.
type Query struct {
	Out    *exec.Type
	Inputs []Input
	// Keys are the sets of fields that must be equal: what the conditions say, and what follows from them.
	Keys  [][]Field
	Tests []Test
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
