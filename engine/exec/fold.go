package exec

import (
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec/hashtable"
)

// Fold says how values of type V become an accumulator of type A, and how accumulators are merged.
type Fold[V, A any] struct {
	Add   Folder
	Merge Folder // its values are accumulators
	// Count replaces Add for keys without values. It adds a whole vector of keys to a table. It may be nil.
	Count func(t *hashtable.Table[A], keys *batch.Vector)
}

// Folder folds each value of a vector into its accumulator, in their order. It knows the types of both.
type Folder func(f Folding)

// Folding is a vector of values, each with the accumulator of its key.
type Folding struct {
	// Fresh tells for each value that its key is new, so that its accumulator is zero.
	Fresh  []bool
	at     []uint32 // the place of each value's accumulator in accs
	accs   strided
	values strided
}

// Acc returns the address of a value's accumulator.
func (f *Folding) Acc(i int) unsafe.Pointer { return f.accs.at(int(f.at[i])) }

// Value returns the address of a value, which must not be changed.
func (f *Folding) Value(i int) unsafe.Pointer { return f.values.at(i) }

// accsOf returns the accumulators of a table, by their places.
func accsOf[A any](table *hashtable.Table[A]) strided {
	return strided{unsafe.Pointer(table.Acc(0)), table.SlotBytes()}
}

// inOrder and allFresh are those of a Folding in which each value has a new accumulator.
var inOrder, allFresh = func() (at [vectorRows]uint32, fresh [vectorRows]bool) {
	for i := range at {
		at[i], fresh[i] = uint32(i), true
	}
	return at, fresh
}()

var notFresh = []bool{false}

// one folds a single value.
func (fold Folder) one(acc, value unsafe.Pointer, fresh bool) {
	f := Folding{Fresh: notFresh, at: inOrder[:1], accs: strided{first: acc}, values: strided{first: value}}
	if fresh {
		f.Fresh = allFresh[:1]
	}
	fold(f)
}

// Each returns the Folder that calls add for each value. If it or Reducing were inlined, nothing would be inlined in its result.
//
//go:noinline
func Each[V, A any](add func(acc *A, v V, fresh bool)) Folder {
	return func(f Folding) {
		for i, fresh := range f.Fresh {
			add((*A)(f.Acc(i)), *(*V)(f.Value(i)), fresh)
		}
	}
}

// Reducing returns the Folder whose accumulator is the first value, and then reduce of the accumulator and the next value. If own
// is not nil, it is called with both afterwards.
//
//go:noinline
func Reducing[V any](reduce func(V, V) V, own func(acc, v *V)) Folder {
	return func(f Folding) {
		for i, fresh := range f.Fresh {
			acc, v := (*V)(f.Acc(i)), (*V)(f.Value(i))
			if fresh {
				*acc = *v
			} else {
				*acc = reduce(*acc, *v)
			}
			if own != nil {
				own(acc, v)
			}
		}
	}
}

// None is the value of a record that is all key.
type None struct{}

// CountFold counts records.
var CountFold = Fold[None, int64]{
	Add: func(f Folding) {
		for i := range f.Fresh {
			*(*int64)(f.Acc(i))++
		}
	},
	Merge: func(f Folding) {
		for i := range f.Fresh {
			*(*int64)(f.Acc(i)) += *(*int64)(f.Value(i))
		}
	},
	Count: hashtable.CountKeys,
}

// DistinctFold keeps only the keys.
var DistinctFold = Fold[None, None]{Add: func(Folding) {}, Merge: func(Folding) {}}

// Keyed describes an exchange that folds values by key. Values of type V come in. Normalised keys cross the shuffle with
// accumulators of type A.
type Keyed[V, A any] struct {
	Node  int                               // whose code Fold is
	Codec *batch.Codec[batch.KV[string, A]] // see batch.Normalised
	Fold  Fold[V, A]
	// Spares lets the exchange's tasks in this process reuse the memory of earlier tables.
	Spares *Spares
}

// Spares are those of the tables before and after a shuffle.
type Spares struct{ combining, aggregating hashtable.Spare }
