package multijoin

import (
	"reflect"
	"slices"
	"strconv"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/field"
	"fletch/engine/internal/operator/check"
	"fletch/engine/internal/operator/join"
)

const advice = "only take addresses there, and read values in the parameters of a test, as in " +
	"engine.If(&r.A, &r.B, func(a A, b B) bool { ... }); for a condition on one input or on more than two, use a Filter"

// inspector returns the join.Operator.Inspect of a step, which finds tests that read the placeholder. The function that has named the
// fields can't be called again, because it may declare datasets. So the check changes the placeholder that the function was given.
func (q *Query) inspector(node int, left, right row) func(*exec.Task) func(l, r unsafe.Pointer) {
	holds := join.ResidualOf(q.testsOf(q.result(left.inputs), q.result(right.inputs)))
	apply := func(records [2]unsafe.Pointer) string { return strconv.FormatBool(holds(records[0], records[0])) }
	naming := &check.Naming{
		Node:  node,
		Types: [2]reflect.Type{q.Out.Type, reflect.TypeFor[struct{}]()},
		Declare: func(placeholders [2]field.Record) (check.Declared, error) {
			q.Out.Copy(q.Placeholder.Address, placeholders[0].Address)
			return check.Declared{Apply: apply}, nil
		},
		Lock:   q.Naming,
		Advice: advice,
	}
	pair := pairing(q.parts(left, right, q.result(slices.Concat(left.inputs, right.inputs))))
	return func(t *exec.Task) func(l, r unsafe.Pointer) {
		inspect, result := naming.Input(0)(t), q.Out.Make(1).First
		return func(l, r unsafe.Pointer) {
			pair(result, l, r)
			inspect(result)
		}
	}
}
