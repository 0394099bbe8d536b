package exec

import (
	"errors"

	"fletch/engine/batch"
)

// errSideChanged is the mistake of a function that does not treat its side input as read-only.
var errSideChanged = errors.New("the function has changed its second dataset, which all its calls share: " +
	"change a copy instead (slices.Clone, maps.Clone)")

// sideGuard notices that a function has changed a side input. Copying that for each call would take too long.
type sideGuard struct {
	node    int
	typ     *Type
	records Records
	sum     uint64 // before the first call
}

// GuardSideInput returns the stream of a node whose function gets the records that all returns. The task fails if the
// function changes them. They are compared after its first call, because two calls may undo each other, and by
// VerifySideInputs.
func GuardSideInput(t *Task, node int, from, typ *Type, all func() Records, to Stream) Stream {
	consume := to.Consume
	to.Consume = func(v Vector) bool {
		if t.guards[node] != nil {
			return consume(v)
		}
		t.Enter(node)
		g := &sideGuard{node: node, typ: typ, records: all()}
		g.sum = g.hash(t)
		if t.guards == nil {
			t.guards = map[int]*sideGuard{}
		}
		t.guards[node] = g
		more := consume(v.cut(from, 0, 1))
		t.AbortOn(g.verify(t))
		return more && (len(v.Rows) == 1 || consume(v.cut(from, 1, len(v.Rows))))
	}
	return to
}

// VerifySideInputs returns an error if a function has changed a side input. It precedes a commit of the task's results.
func (p Program) VerifySideInputs(t *Task) error {
	for node, g := range t.guards {
		if err := p.Guard(t, node, func() error { return g.verify(t) }); err != nil {
			return err
		}
	}
	return nil
}

// verify blames no record, because quarantining one would hide the mistake.
func (g *sideGuard) verify(t *Task) error {
	if g.hash(t) == g.sum {
		return nil
	}
	t.EnterMany(g.node)
	return t.Blame(errSideChanged, nil)
}

// hash returns a hash of the records and their order.
func (g *sideGuard) hash(t *Task) (sum uint64) {
	keyer, err := batch.RowKeyerOf(g.typ.Type)
	t.AbortOn(err) // cannot fail: jobs with types that have no columns do not run
	var keys batch.Vector
	recs := g.typ.Values(g.records.First)
	for from := 0; from < g.records.Len; from += VectorRows {
		t.MaybeYield()
		keyer.Normalise(&keys, recs.At(from), recs.Stride, min(VectorRows, g.records.Len-from))
		for i := range keys.Words {
			sum = sum*0x9e3779b97f4a7c15 + keys.Words[i].Hash // odd, so the multiplication loses nothing
		}
	}
	return sum
}
