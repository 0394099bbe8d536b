package join

import (
	"cmp"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/keyed"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
)

// JoinOf is a join of KVs that has a function for each kind of result. These return false if they want no more.
type JoinOf[K, V any] struct {
	Codec                          *batch.Codec[batch.KV[K, V]]
	Pair                           func(key *K, left, right *V) bool
	Matched, LeftAlone, RightAlone func(K, V) bool
}

// joinResult is a result of a JoinOf that has pairs.
type joinResult[K, V any] struct {
	Key         K
	Left, Right batch.Optional[V]
}

func (f *JoinOf[K, V]) compile() (*Operator, exec.Stream) {
	j := &Operator{
		In: [2]*keyed.Side{optest.SideOf(f.Codec), optest.SideOf(f.Codec)}, Out: optest.TypeOf(f.Codec),
		Pairs: f.Pair != nil, Matched: f.Matched != nil, Alone: [2]bool{f.LeftAlone != nil, f.RightAlone != nil},
	}
	if !j.Pairs {
		each := f.LeftAlone
		if j.Matched {
			each = f.Matched
		}
		return j, optest.Consuming(func(kv batch.KV[K, V]) bool { return each(kv.Key, kv.Value) })
	}
	value := func(kv unsafe.Pointer) (v batch.Optional[V]) {
		if kv != nil {
			v = batch.Some((*batch.KV[K, V])(kv).Value)
		}
		return v
	}
	j.Out, j.Result = optest.TypeFor[joinResult[K, V]](), func(out, left, right unsafe.Pointer) {
		*(*joinResult[K, V])(out) = joinResult[K, V]{*(*K)(cmp.Or(left, right)), value(left), value(right)}
	}
	var r joinResult[K, V]
	return j, optest.Consuming(func(result joinResult[K, V]) bool {
		switch r = result; {
		case !r.Right.Valid:
			return f.LeftAlone(r.Key, r.Left.Value)
		case !r.Left.Valid:
			return f.RightAlone(r.Key, r.Right.Value)
		default:
			return f.Pair(&r.Key, &r.Left.Value, &r.Right.Value)
		}
	})
}

// Run is Join.Run.
func (f *JoinOf[K, V]) Run(t *exec.Task, left, right exec.Source) error {
	j, to := f.compile()
	return j.Run(t, left, right, to)
}

// probe is Join.Probe. The other input is exchange 7.
func (f *JoinOf[K, V]) probe(t *exec.Task, input int) exec.Stream {
	j, to := f.compile()
	t.Program()[0].Inputs = []int{7, 7}
	return j.Probe(t, input, to)
}
