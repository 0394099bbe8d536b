package exec

import (
	"cmp"
	"iter"
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/plan"
)

// Operators take records by their addresses. These adapters let tests use Go types, as package engine does for jobs.

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// TypeFor returns the type of records of type T.
func TypeFor[T any]() *Type { return must(TypeOf(reflect.TypeFor[T]())) }

func typeOf[T any](codec *batch.Codec[T]) *Type { return TypeWith(codec.Rows()) }

// Consuming returns the stream that calls f with each record, until f returns false.
func Consuming[T any](f func(T) bool) Stream {
	return Stream{Consume: func(v Vector) bool {
		for _, rec := range unsafe.Slice((*T)(v.First), len(v.Rows)) {
			if !f(rec) {
				return false
			}
		}
		return true
	}}
}

// Send feeds records to a stream in vectors. It returns false if the stream wants no more.
func Send[T any](to Stream, recs ...T) bool {
	for some := range slices.Chunk(recs, vectorRows) {
		if !to.Consume(Vector{unsafe.Pointer(&some[0]), noRows[:len(some)]}) {
			return false
		}
	}
	return true
}

func sortKey[T any](key func(dst []byte, rec *T) []byte) SortKey {
	return func(dst []byte, rec unsafe.Pointer) []byte { return key(dst, (*T)(rec)) }
}

func readSideInput[T any](t *Task, exchange int, codec *batch.Codec[T]) []T {
	all := ReadSideInput(t, exchange, typeOf(codec))
	return unsafe.Slice((*T)(all.First), all.Len)
}

// KeyedFor returns the exchange that folds KVs of K and V to KVs of K and A. If V is None, its records are the keys.
func KeyedFor[K, V, A any](fold Fold) *Keyed {
	key := []batch.KeyField{{Type: reflect.TypeFor[K]()}}
	x := &Keyed{
		Fold: fold, In: TypeFor[K](), Key: key, Value: batch.KeyField{Type: reflect.TypeFor[V]()}, Acc: reflect.TypeFor[A](),
		Out: TypeFor[batch.KV[K, A]](), OutKey: key, Finish: func(result, acc unsafe.Pointer) { (*batch.KV[K, A])(result).Value = *(*A)(acc) },
	}
	if x.Value.Type != reflect.TypeFor[None]() {
		x.In, x.Value.Offset = TypeFor[batch.KV[K, V]](), unsafe.Offsetof(batch.KV[K, V]{}.Value)
	}
	must(x.Compile())
	return x
}

func sideOf[K, V any](codec *batch.Codec[batch.KV[K, V]]) *Side {
	return must(NewSide(typeOf(codec), []batch.KeyField{{Type: reflect.TypeFor[K]()}}, nil))
}

// CoGroupOf groups one or two sources, and calls f with each key.
func CoGroupOf[K, V any](t *Task, codec *batch.Codec[batch.KV[K, V]], ordered bool, f func(K, iter.Seq[V], iter.Seq[V]), srcs ...Source) error {
	g := Group{In: []*Side{sideOf(codec), sideOf(codec)}, Out: TypeFor[int64](), Ordered: ordered, Call: func(*Feed) func(unsafe.Pointer, Values, Values) {
		return func(key unsafe.Pointer, left, right Values) { f(*(*K)(key), Seq[V](left), Seq[V](right)) }
	}}
	return g.Run(t, Stream{}, srcs...)
}

// GroupOf groups a source, and calls f with each key.
func GroupOf[K, V any](t *Task, src Source, codec *batch.Codec[batch.KV[K, V]], ordered bool, f func(K, iter.Seq[V])) error {
	return CoGroupOf(t, codec, ordered, func(key K, values, _ iter.Seq[V]) { f(key, values) }, src)
}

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

func (f *JoinOf[K, V]) compile() (*Join, Stream) {
	j := &Join{
		In: [2]*Side{sideOf(f.Codec), sideOf(f.Codec)}, Out: typeOf(f.Codec), Keyed: true,
		Pairs: f.Pair != nil, Matched: f.Matched != nil, Alone: [2]bool{f.LeftAlone != nil, f.RightAlone != nil},
	}
	if !j.Pairs {
		each := f.LeftAlone
		if j.Matched {
			each = f.Matched
		}
		return j, Consuming(func(kv batch.KV[K, V]) bool { return each(kv.Key, kv.Value) })
	}
	value := func(kv unsafe.Pointer) (v batch.Optional[V]) {
		if kv != nil {
			v = batch.Some((*batch.KV[K, V])(kv).Value)
		}
		return v
	}
	j.Out, j.Result = TypeFor[joinResult[K, V]](), func(out, left, right unsafe.Pointer) {
		*(*joinResult[K, V])(out) = joinResult[K, V]{*(*K)(cmp.Or(left, right)), value(left), value(right)}
	}
	var r joinResult[K, V]
	return j, Consuming(func(result joinResult[K, V]) bool {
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
func (f *JoinOf[K, V]) Run(t *Task, left, right Source) error {
	j, to := f.compile()
	return j.Run(t, left, right, to)
}

// probe is Join.Probe. The other input is exchange 7.
func (f *JoinOf[K, V]) probe(t *Task, input int) Stream {
	j, to := f.compile()
	t.program = Program{{Node: plan.Node{Inputs: []int{7, 7}}}}
	return j.Probe(t, input, to)
}
