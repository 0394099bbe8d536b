package multijoin

import (
	"slices"

	"fletch/engine/exec"
	"fletch/engine/internal/field"
	"fletch/engine/internal/operator/join"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// chain is a query with an order of its joins.
type chain struct {
	*Query
	rows map[int]row // by exchange
}

// Attach gives the nodes of a chain their code and types for a tree. The error says why a type is not supported, which does not depend
// on the tree.
func (q *Query) Attach(p exec.Program, nodes plan.Chain, tree plan.JoinTree) (err error) {
	c, operands := &chain{q, map[int]row{}}, make([]row, len(q.Inputs))
	for input := range operands {
		operands[input] = q.input(input)
	}
	for k, pair := range tree {
		node, left, right := nodes.Join(k), operands[pair[0]], operands[pair[1]]
		out := q.result(slices.Concat(left.inputs, right.inputs))
		if node != nodes.Last {
			if out, err = concat(left, right); err != nil {
				return err
			}
		}
		j, err := c.join(node, left, right, out)
		if err != nil {
			return err
		}
		j.Chain, j.SharedKeys = nodes, c.sharedKeys
		j.Attach(p)
		p[node].Out, operands = out.Type, append(operands, out)
		for side, r := range []row{left, right} {
			exchange := p[p[node].Inputs[side]]
			exchange.Out, exchange.Moved, c.rows[exchange.ID] = r.Type, r.Schema(), r
		}
	}
	return nil
}

func (c *chain) join(node int, left, right, out row) (j *join.Operator, err error) {
	parts := c.parts(left, right, out)
	j = &join.Operator{Node: node, Out: out.Type, Pairs: true, Result: pairing(parts), Moves: moves(parts)}
	j.Constant = [2]bool{!c.varies(left) && c.varies(right), c.varies(left) && !c.varies(right)}
	if tests := c.testsOf(left, right); tests != nil {
		j.Residual = join.ResidualOf(tests)
	}
	j.In, err = sides(c.Keys, left, right)
	return j, err
}

func (c *chain) varies(r row) bool {
	return slices.ContainsFunc(r.inputs, func(input int) bool { return c.Inputs[input].Varies })
}

// sides returns two rows, each with the keys that both have.
func sides(equal [][]Field, left, right row) (sides [2]*keyed.Side, err error) {
	var keys [2][]batch.KeyField
	var valid [2][]uintptr
	compare := func(pair ...field.Place) {
		for side, place := range pair {
			keys[side], valid[side] = append(keys[side], place.KeyField), append(valid[side], place.Valid...)
		}
	}
	for _, key := range equal {
		lefts, rights := left.uncompared(key), right.uncompared(key)
		if lefts == nil || rights == nil {
			continue
		}
		for _, place := range rights {
			compare(lefts[0], place)
		}
		for _, place := range lefts[1:] {
			compare(place, rights[0])
		}
	}
	for side, r := range []row{left, right} {
		if sides[side], err = keyed.NewSide(r.Type, keys[side], valid[side]); err != nil {
			return sides, err
		}
	}
	return sides, nil
}

// sharedKeys is join.Operator.SharedKeys.
func (c *chain) sharedKeys(to, from int) (in, of *keyed.Side) {
	sides, err := sides(c.Keys, c.rows[to], c.rows[from])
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
