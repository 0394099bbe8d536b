package join

import (
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/field"
	"fletch/engine/internal/operator/keyed"
)

// Test is a function of the job that takes a field of each record.
type Test struct {
	Left, Right field.Place
	Swapped     bool // it takes the right field first
	Call        func(a, b unsafe.Pointer) bool
}

// ResidualOf returns the Operator.Residual that requires some tests, in their order. A test is false if one of its fields has no value.
func ResidualOf(tests []Test) (residual func(left, right unsafe.Pointer) bool) {
	for _, test := range tests {
		residual = test.after(residual)
	}
	return residual
}

// after returns the condition that an earlier one, which may be nil, and the test both hold.
func (t Test) after(earlier func(left, right unsafe.Pointer) bool) func(left, right unsafe.Pointer) bool {
	left, right, swapped, test := t.Left, t.Right, t.Swapped, t.Call
	if earlier == nil && !swapped && left.Offset+right.Offset == 0 && len(left.Valid)+len(right.Valid) == 0 {
		return test
	}
	return func(l, r unsafe.Pointer) bool {
		a, b := unsafe.Add(l, left.Offset), unsafe.Add(r, right.Offset)
		if swapped {
			a, b = b, a
		}
		return (earlier == nil || earlier(l, r)) && keyed.Present(l, left.Valid) && keyed.Present(r, right.Valid) && test(a, b)
	}
}

// probeResidual is the rest of probe for a join with a residual condition. The keys of n records are in the table.
func (p *prober) probeResidual(v exec.Vector, n int) bool {
	if p.starts == nil {
		p.load(p.hits[:n])
	}
	kept := 0
	for i, number := range p.numbers[:n] {
		rows := p.hits[i : i+1]
		if p.starts != nil {
			rows = p.members[p.starts[p.hits[i]]:p.starts[p.hits[i]+1]]
		}
		if p.matchRows(p.in.Type.Values(v.First).At(int(number)), v.Rows[number], rows) {
			p.numbers[kept] = number
			kept++
		}
		if !p.out.More() {
			return false
		}
	}
	return (!p.join.marks(1-p.side) || p.emitStreamed(v, kept)) && p.out.Flush()
}

// matchRows tests a streamed record with some rows of the table, and emits the pairs. It reports whether there was a match. A semi or anti join
// leaves out the tests that can't change its result.
func (p *prober) matchRows(streamed unsafe.Pointer, origin int32, rows []uint32) (found bool) {
	for _, row := range rows {
		p.task.Advance()
		if !p.join.Pairs && p.matched != nil && p.matched[row] {
			continue
		}
		held := p.record(row)
		left, right := streamed, held
		if p.side == leftSide {
			left, right = held, streamed
		}
		if p.task.SetRow(int(origin)); !p.residual(left, right) {
			continue
		}
		if found = true; p.matched != nil && !p.matched[row] {
			p.matched[row] = true
			p.pending--
		}
		if p.join.Pairs && !p.emit(p.copyOf(streamed), held, origin) || !p.join.Pairs && p.matched == nil {
			break
		}
	}
	return found
}
