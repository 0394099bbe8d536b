package join

import (
	"unsafe"

	"fletch/engine/exec"
)

// residualOf returns the residual condition as a task calls it.
func (j *Operator) residualOf(t *exec.Task) func(left, right unsafe.Pointer) bool {
	if !t.Check || j.Inspect == nil {
		return j.Residual
	}
	inspect := j.Inspect(t)
	return func(left, right unsafe.Pointer) bool {
		inspect(left, right)
		return j.Residual(left, right)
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
		if p.join.Pairs && !p.emit(streamed, held, origin) || !p.join.Pairs && p.matched == nil {
			break
		}
	}
	return found
}
