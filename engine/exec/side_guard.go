package exec

import (
	"errors"
	"hash/maphash"
	"unsafe"

	"fletch/internal/base/data/batch"
)

// errSideChanged is the mistake of a function that does not treat its side input as read-only.
var errSideChanged = errors.New("the function has changed its second dataset, which all its calls share: " +
	"change a copy instead (slices.Clone, maps.Clone)")

// sideGuard notices that a function has changed a side input. Copying that for each call would take too long.
type sideGuard struct {
	node    int
	typ     *Type
	records Records
	sums    []sideSum // of each vector, before the first call
	keyer   batch.RowKeyer
	keys    batch.Vector
}

func newSideGuard(t *Task, node int, typ *Type, records Records) *sideGuard {
	keyer, err := batch.RowKeyerOf(typ.Type)
	t.AbortOn(err) // cannot fail: jobs with types that have no columns do not run
	g := &sideGuard{node: node, typ: typ, records: records, keyer: keyer}
	for i := 0; i*VectorRows < records.Len; i++ {
		g.sums = append(g.sums, g.hash(t, i))
	}
	return g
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
		g := newSideGuard(t, node, typ, all())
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
	for i, before := range g.sums {
		now := g.hash(t, i)
		if now.memory != before.memory || now.encoding != before.encoding && g.encodesAlike(t, i, now) {
			t.EnterMany(g.node)
			return t.Blame(errSideChanged, nil)
		}
	}
	return nil
}

// encodesAlike reports whether a vector has the same encoding each time. A marshaler that ranges over a map does not.
func (g *sideGuard) encodesAlike(t *Task, vector int, sum sideSum) bool {
	const tries = 256 // the rarer order of a map of two keys has a chance of one in eight
	for range tries {
		if g.hash(t, vector).encoding != sum.encoding {
			return false
		}
	}
	return true
}

// sideSum identifies a vector of records.
type sideSum struct {
	memory   uint64 // the records themselves, which include the zones of times and the skipped fields
	encoding uint64 // covers their slices, maps and pointers' targets
}

func (g *sideGuard) hash(t *Task, vector int) (sum sideSum) {
	t.MaybeYield()
	from := vector * VectorRows
	first, n := g.typ.Values(g.records.First).At(from), min(VectorRows, g.records.Len-from)
	sum.memory = maphash.Bytes(sideSeed, unsafe.Slice((*byte)(first), uintptr(n)*g.typ.Size))
	if g.typ.Clone == nil {
		return sum
	}
	g.keyer.Normalise(&g.keys, first, g.typ.Size, n)
	for i := range g.keys.Words {
		sum.encoding = sum.encoding*0x9e3779b97f4a7c15 + g.keys.Words[i].Hash // odd, so the product loses nothing
	}
	return sum
}

var sideSeed = maphash.MakeSeed()
