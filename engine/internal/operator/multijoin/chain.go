package multijoin

import (
	"slices"
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/internal/field"
	"fletch/engine/internal/layout"
	"fletch/engine/internal/operator/join"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/plan"
)

// chain is a query with an order of its inputs.
type chain struct {
	*Query
	nodes plan.Chain
	order []int
}

// Attach gives the nodes of a chain their code and types. Each input of the order must share a key with an earlier one. The error says
// why a type is not supported, which does not depend on the order.
func (q *Query) Attach(p exec.Program, nodes plan.Chain, order []int) error {
	c := &chain{q, nodes, order}
	for step, node := range nodes.Joins {
		j, err := c.join(step)
		if err != nil {
			return err
		}
		j.Attach(p)
		p[node].Out = j.Out
		for side, exchange := range p[node].Inputs {
			p[exchange].Out, p[exchange].Moved = j.In[side].Type, j.In[side].Type.Schema()
		}
	}
	return nil
}

// join returns the join of a step, which adds the next input to those before it.
func (c *chain) join(step int) (*join.Operator, error) {
	var rows [3]row
	for i, inputs := range [][]int{c.order[:step+1], c.order[step+1 : step+2], c.order[:step+2]} {
		var err error
		if rows[i], err = c.rowOf(inputs); err != nil {
			return nil, err
		}
	}
	left, right, out := rows[0], rows[1], rows[2]
	j := &join.Operator{Node: c.nodes.Joins[step], Out: out.Type, Pairs: true, Result: c.pairing(left, right, out), SharedKeys: c.sharedKeys}
	j.Constant = [2]bool{!c.varies(left) && c.varies(right), c.varies(left) && !c.varies(right)}
	if tests := c.testsOf(left, right); tests != nil {
		j.Residual, j.Inspect, j.Inspecting = join.ResidualOf(tests), c.inspector(j.Node, left, right), c.Naming
	}
	var err error
	j.In, err = c.sides(left, right)
	return j, err
}

func (c *chain) varies(r row) bool {
	return slices.ContainsFunc(r.inputs, func(input int) bool { return c.Inputs[input].Varies })
}

// sides returns two rows, each with the keys that both have.
func (c *chain) sides(left, right row) (sides [2]*keyed.Side, err error) {
	var keys [2][]batch.KeyField
	var valid [2][]uintptr
	compare := func(pair ...field.Place) {
		for side, place := range pair {
			keys[side], valid[side] = append(keys[side], place.KeyField), append(valid[side], place.Valid...)
		}
	}
	for _, key := range c.Keys {
		lefts, rights := left.fields(key), right.fields(key)
		if lefts == nil || rights == nil {
			continue
		}
		for _, place := range rights {
			compare(lefts[0], place)
		}
		// If a key is in only one input so far, no join has compared its fields with each other.
		for i := 1; i < len(lefts) && countInputs(left, key) == 1; i++ {
			compare(lefts[i], rights[0])
		}
	}
	for side, r := range []row{left, right} {
		if sides[side], err = keyed.NewSide(r.Type, keys[side], valid[side]); err != nil {
			return sides, err
		}
	}
	return sides, nil
}

// countInputs returns how many inputs of a row have a key.
func countInputs(r row, key []Field) (n int) {
	for _, input := range r.inputs {
		if slices.ContainsFunc(key, func(f Field) bool { return f.Input == input }) {
			n++
		}
	}
	return n
}

// sharedKeys is join.Operator.SharedKeys.
func (c *chain) sharedKeys(to, from int) (in, of *keyed.Side) {
	rowAt := func(exchange int) row { return c.input(c.order[slices.Index(c.nodes.Exchanges, exchange)]) }
	sides, err := c.sides(rowAt(to), rowAt(from))
	if err != nil {
		panic(err) // the joins have the same keys
	}
	return sides[0], sides[1]
}

// testsOf returns the tests that take a field of each row.
func (q *Query) testsOf(left, right row) (tests []join.Test) {
	for _, t := range q.Tests {
		a, b := t.Fields[0], t.Fields[1]
		swapped := right.has(a)
		if swapped {
			a, b = b, a
		}
		if left.has(a) && right.has(b) {
			tests = append(tests, join.Test{Left: left.place(a), Right: right.place(b), Swapped: swapped, Call: t.Call})
		}
	}
	return tests
}

// move copies a part of one record to another.
type move struct {
	*layout.Layout
	from, to uintptr
}

// pairing returns the function that makes a row out of two others.
func (q *Query) pairing(left, right, out row) func(result, l, r unsafe.Pointer) {
	last := move{Layout: right.Layout, to: out.offsets[right.inputs[0]]}
	if out.Type != q.Out {
		return func(result, l, r unsafe.Pointer) {
			left.Copy(result, l)
			last.Copy(unsafe.Add(result, last.to), r) // second, as it may begin in the padding of the left row
		}
	}
	moves := make([]move, len(left.inputs))
	for i, input := range left.inputs {
		moves[i] = move{q.Inputs[input].Type.Layout, left.offsets[input], out.offsets[input]}
	}
	return func(result, l, r unsafe.Pointer) {
		for i := range moves {
			m := &moves[i]
			m.Copy(unsafe.Add(result, m.to), unsafe.Add(l, m.from))
		}
		last.Copy(unsafe.Add(result, last.to), r)
	}
}
