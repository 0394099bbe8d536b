package aggregate

import (
	"reflect"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/hashtable"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/clone"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/rowhash"
)

// Fold says how values become an accumulator, and how accumulators are merged.
type Fold struct {
	Add   Folder
	Merge Folder // its values are accumulators
	// Counts is set if the accumulator is an int64 to which Add adds one. The table does that faster.
	Counts bool
	// Reduces is set if values are accumulators, and Add is Merge.
	Reduces bool
	// Grows is how many bytes Add may allocate for a value, on average, besides what the value points to.
	Grows int64
	// Borrows is set if Add and Merge allocate nothing: accumulators point only to what their values point to.
	Borrows bool
	// Reads, unless it is nil, are the only fields that Add reads. Its values are whole records then.
	Reads []rowhash.Field
	// Custom is the part of the fold that the job supplies, if there is another part. check.Fold tests only that.
	Custom *Fold
	// Sends is set if Add calls Folding.Send.
	Sends bool
	// AddCount is set if the fold needs only what exec.Pushdown.Summarized leaves. It counts the other records.
	AddCount func(acc unsafe.Pointer, records int64)
}

// Folder folds each value of a vector into its accumulator, in their order. It knows the types of both.
type Folder func(f Folding)

// Folding is a vector of values, each with the accumulator of its key.
type Folding struct {
	// Fresh tells for each value that its key is new, so that its accumulator is zero.
	Fresh  []bool
	at     []uint32 // the place of each value's accumulator in accs
	accs   layout.Values
	values layout.Values
	send   func(value int) // see Send
}

// Acc returns the address of a value's accumulator.
func (f *Folding) Acc(i int) unsafe.Pointer { return f.accs.At(int(f.at[i])) }

// Fields returns the folding of a field of each value into a field of its accumulator.
func (f *Folding) Fields(acc, value uintptr) Folding {
	return Folding{Fresh: f.Fresh, at: f.at, accs: f.accs.Field(acc), values: f.values.Field(value)}
}

// Parts returns the place of each value's accumulator, the accumulators by place, and the values. A loop that has them in variables does not
// load them again after each store.
func (f *Folding) Parts() (at []uint32, accs, values layout.Values) {
	return f.at[:len(f.Fresh)], f.accs, f.values
}

// Cut returns the folding of the values from one up to another.
func (f *Folding) Cut(from, to int) Folding {
	return Folding{Fresh: f.Fresh[from:to], at: f.at[from:to], accs: f.accs, values: layout.Values{First: f.values.At(from), Stride: f.values.Stride}}
}

// Copies returns the folding of copies of the values, which have the given type.
func (f *Folding) Copies(typ *layout.Layout, deep clone.Func) Folding {
	copies := *f
	copies.values = typ.Make(len(f.Fresh))
	for i := range f.Fresh {
		typ.Copy(copies.values.At(i), f.Value(i))
	}
	deep.Each(copies.values, len(f.Fresh))
	return copies
}

// Value returns the address of a value. The fold owns what it points to.
func (f *Folding) Value(i int) unsafe.Pointer { return f.values.At(i) }

// Send writes the accumulator of a value to the shuffle and clears it. Only the Add of a Fold that sends may call it, and not after only one
// value.
func (f *Folding) Send(i int) { f.send(i) }

// inOrder and allFresh are those of a Folding in which each value has a new accumulator.
var inOrder, allFresh = func() (at [exec.VectorRows]uint32, fresh [exec.VectorRows]bool) {
	for i := range at {
		at[i], fresh[i] = uint32(i), true
	}
	return at, fresh
}()

var noneFresh [exec.VectorRows]bool

// One folds a single value.
func (fold Folder) One(acc, value unsafe.Pointer, fresh bool) {
	f := Folding{Fresh: noneFresh[:1], at: inOrder[:1], accs: layout.Values{First: acc}, values: layout.Values{First: value}}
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

// Reducing returns the fold whose accumulator is the first value, and then reduce of the accumulator and the next value.
//
//go:noinline
func Reducing[V any](reduce func(V, V) V) Fold {
	add := func(f Folding) {
		for i, fresh := range f.Fresh {
			acc, v := (*V)(f.Acc(i)), (*V)(f.Value(i))
			if fresh {
				*acc = *v
			} else {
				*acc = reduce(*acc, *v)
			}
		}
	}
	return Fold{Add: add, Merge: add, Reduces: true}
}

// Aggregating returns the fold of an aggregator.
//
//go:noinline
func Aggregating[V, A any](agg interface {
	Add(acc *A, v V)
	Merge(acc *A, other A)
},
) Fold {
	return Fold{Add: func(f Folding) {
		for i := range f.Fresh {
			agg.Add((*A)(f.Acc(i)), *(*V)(f.Value(i)))
		}
	}, Merge: func(f Folding) {
		for i := range f.Fresh {
			agg.Merge((*A)(f.Acc(i)), *(*A)(f.Value(i)))
		}
	}}
}

// None is the value of a record that is all key.
type None struct{}

// CountFold counts records.
var CountFold = Fold{
	Add: func(f Folding) {
		at, accs, _ := f.Parts()
		if f.accs.Stride == 0 {
			*(*int64)(accs.First) += int64(len(at))
			return
		}
		for _, place := range at {
			*(*int64)(accs.At(int(place)))++
		}
	},
	Merge: func(f Folding) {
		for i := range f.Fresh {
			*(*int64)(f.Acc(i)) += *(*int64)(f.Value(i))
		}
	},
	Counts: true,
}

// DistinctFold keeps only the keys.
var DistinctFold = Fold{Add: func(Folding) {}, Merge: func(Folding) {}}

// Keyed describes an exchange that folds records by key. Normalised keys cross the shuffle with their accumulators.
type Keyed struct {
	Node int // whose code Fold is
	Fold Fold
	// In is the type of the records, Key the keyer of their keys, and Value the field that Fold.Add gets.
	In    *exec.Type
	Key   []batch.KeyField
	Value batch.KeyField
	// Acc is the type of the accumulators.
	Acc reflect.Type
	// KeyCopies are the offsets of the strings in an accumulator that always equal its normalised key. They cross the
	// shuffle empty.
	KeyCopies []uintptr
	// Out is the type of the results, and OutKey the fields that get the key. Finish fills in the rest.
	Out    *exec.Type
	OutKey []batch.KeyField
	Finish func(result, acc unsafe.Pointer)
	// FinishNeedsKey is set if Finish reads or changes the fields of OutKey.
	FinishNeedsKey bool
	// Total makes a result of the zero accumulator if there are no records. There is no key then.
	Total bool

	// Compile sets these: the keyers of Key and OutKey, and a struct of a normalised key and an accumulator.
	Keyer, OutKeyer batch.RowKeyer
	Moved           *exec.Type
	// Zoned is the value of Moved. It is Acc, followed by a zoneField if the key has times.
	Zoned reflect.Type
	zones *zoneField
	// deferral is nil if all records are folded before the shuffle.
	deferral *deferral
	// These let the exchange's tasks in this process reuse the memory of earlier tables, before and after the shuffle.
	combining, aggregating hashtable.Spare
	// These are the same for tables of Zoned.
	combiningZoned, aggregatingZoned hashtable.Spare
}

// Form returns a copy of a keyer that normalises keys as the aggregations of a task's job do. Compact keys go to other partitions, so they
// are not used if the user has asked for a number of these, and may expect a key in the same part as ever.
func Form(t *exec.Task, keyer *batch.RowKeyer) *batch.RowKeyer {
	if t.FewParts && !t.Program().PinsPlacement() {
		return new(keyer.Compact())
	}
	return keyer.Clone()
}

// accOffset is where a record of Keyed.Moved has its accumulator.
const accOffset = unsafe.Sizeof("")

// Compile prepares the exchange, and returns the type of the records that it moves. The error says which type is not supported.
func (x *Keyed) Compile() (moved *exec.Type, err error) {
	if x.Keyer, err = batch.RowKeyerOfFields(x.Key); err != nil {
		return nil, err
	}
	if x.OutKeyer, err = batch.RowKeyerOfFields(x.OutKey); err != nil {
		return nil, err
	}
	x.Zoned = x.Acc
	if zones := x.Keyer.Zones(); zones != nil {
		x.Zoned, x.zones = withZones(x.Acc, zones)
	}
	x.deferral = newDeferral(x)
	codec, err := batch.NormalisedRows(&x.Keyer, reflect.StructOf(x.deferral.extend([]reflect.StructField{
		{Name: "Key", Type: reflect.TypeFor[string](), Tag: `fletch:"key"`},
		{Name: "Value", Type: x.Zoned, Tag: `fletch:"value"`},
	})))
	if err != nil {
		return nil, err
	}
	x.Moved = exec.TypeWith(codec)
	return x.Moved, nil
}

// dropKeyCopies empties the KeyCopies of n records of Moved.
func (x *Keyed) dropKeyCopies(first unsafe.Pointer, n int) {
	for _, offset := range x.KeyCopies {
		copies := x.Moved.Values(first).Field(accOffset + offset)
		for i := range n {
			*(*string)(copies.At(i)) = ""
		}
	}
}

// restoreKeyCopies undoes dropKeyCopies.
func (x *Keyed) restoreKeyCopies(first unsafe.Pointer, n int) {
	keys := x.Moved.Values(first)
	for _, offset := range x.KeyCopies {
		copies := keys.Field(accOffset + offset)
		for i := range n {
			*(*string)(copies.At(i)) = *(*string)(keys.At(i))
		}
	}
}
