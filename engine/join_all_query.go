package engine

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"fletch/engine/exec"
	"fletch/engine/internal/field"
	"fletch/engine/internal/operator/multijoin"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// joinedInput is an Input whose field has been found in the result.
type joinedInput struct {
	Input
	field.Place
}

// parseJoinAll returns the inputs of a JoinAll and their query, or the job's mistake. The order of the inputs follows from their
// fields in the result, as far as each has to share a key with an earlier one.
func parseJoinAll(placeholder field.Record, list []Input) ([]joinedInput, *multijoin.Query, error) {
	inputs, err := findInputs(placeholder, list)
	if err != nil {
		return nil, nil, err
	}
	query, err := newQuery(placeholder, inputs)
	if err != nil {
		return nil, nil, err
	}
	if inputs, err = connect(inputs, query.Describe()); err != nil {
		return nil, nil, err
	}
	query, err = newQuery(placeholder, inputs)
	return inputs, query, err
}

// findInputs returns the inputs in the order of their fields, which must make up the result.
func findInputs(result field.Record, list []Input) ([]joinedInput, error) {
	if len(list) < 2 || len(list) > plan.MaxJoinInputs {
		return nil, fmt.Errorf("it takes 2 to %d inputs, and has %d", plan.MaxJoinInputs, len(list))
	}
	inputs, places := make([]joinedInput, len(list)), make([]field.Place, len(list))
	for i, in := range list {
		place, err := result.Find(in.field)
		switch {
		case err != nil:
			return nil, fmt.Errorf("engine.In %d: %w", i+1, err)
		case place.Valid != nil:
			return nil, fmt.Errorf("engine.In %d: the field %s is in an Optional, but JoinAll is an inner join: "+
				"add that input to the result with LeftJoinOn", i+1, place.Name)
		case in.records.job != list[0].records.job:
			return nil, fmt.Errorf("engine.In %d: its dataset belongs to another job", i+1)
		}
		inputs[i], places[i] = joinedInput{in, place}, place
	}
	slices.SortStableFunc(inputs, func(a, b joinedInput) int { return cmp.Compare(a.Offset, b.Offset) })
	for i, in := range inputs[1:] {
		if before := inputs[i]; in.Offset < before.Offset+before.Type.Size() {
			return nil, fmt.Errorf("two inputs have the field %s: give each engine.In a field of its own", cmp.Or(in.Name, before.Name))
		}
	}
	if name := result.Unset(places); name != "" {
		return nil, fmt.Errorf("the field %s of %v has no input: add an engine.In for it, or compute it with a Map afterwards", name, result.Type)
	}
	return inputs, nil
}

// newQuery returns the query of some inputs, with their numbers in this order.
func newQuery(placeholder field.Record, inputs []joinedInput) (q *multijoin.Query, err error) {
	job := inputs[0].records.job
	q = new(multijoin.Query)
	for _, in := range inputs {
		typ, err := exec.TypeOf(in.Type)
		if err != nil {
			return nil, err
		}
		q.Inputs = append(q.Inputs, multijoin.Input{Type: typ, Offset: in.Offset, Varies: job.varies(in.records.node)})
	}
	if q.Out, err = exec.TypeOf(placeholder.Type); err != nil {
		return nil, err
	}
	for _, in := range inputs {
		var terms []term
		for _, m := range in.on {
			terms = append(terms, m.terms...)
		}
		for n, t := range terms {
			if err := addCondition(q, inputs, t); err != nil {
				return nil, fmt.Errorf("engine.%s, condition %d of the input %s: %w", t.name(), n+1, in.Name, err)
			}
		}
	}
	return q, nil
}

// addCondition adds an Equal or an If to a query.
func addCondition(q *multijoin.Query, inputs []joinedInput, t term) error {
	a, errA := findField(inputs, t.fields[0])
	b, errB := findField(inputs, t.fields[1])
	switch err := cmp.Or(t.wrong, errA, errB); {
	case err != nil:
		return err
	case a.Input == b.Input:
		return fmt.Errorf("both fields are in the input %s: name a field of another input, or use a Filter on that dataset", inputs[a.Input].Name)
	case t.test != nil:
		q.Tests = append(q.Tests, multijoin.Test{Fields: [2]multijoin.Field{a, b}, Call: t.test})
		return nil
	}
	q.Equate(a, b)
	_, err := batch.RowKeyerOfFields([]batch.KeyField{a.KeyField})
	return err
}

// findField returns the field of an input that a pointer names.
func findField(inputs []joinedInput, p field.Pointer) (multijoin.Field, error) {
	for i, in := range inputs {
		if record := field.Record(in.field); record.Has(p) && p.Type.Size() <= record.Type.Size() {
			place, err := record.Find(p)
			return multijoin.Field{Input: i, Place: place}, err
		}
	}
	return multijoin.Field{}, errors.New("it must name a field of one input, such as &result.Order.Customer: " +
		"to compare with a constant or to test more than two inputs, use a Filter; to compute a key, use a Map first")
}

// connect returns the inputs in an order in which each shares a key with an earlier one.
func connect(inputs []joinedInput, m *plan.MultiJoin) ([]joinedInput, error) {
	ordered, joined := []joinedInput{inputs[0]}, plan.InputSet(0).With(0)
	for next := m.Neighbours(joined); next != 0; next = m.Neighbours(joined) {
		first := next.Members()[0]
		ordered, joined = append(ordered, inputs[first]), joined.With(first)
	}
	if len(ordered) == len(inputs) {
		return ordered, nil
	}
	var reached, others []string
	for i, in := range inputs {
		if joined.Has(i) {
			reached = append(reached, in.Name)
		} else {
			others = append(others, in.Name)
		}
	}
	return nil, fmt.Errorf("no engine.Equal connects %s with %s: add one, or use Broadcast to combine all pairs of records",
		strings.Join(others, ", "), strings.Join(reached, ", "))
}
