package exec

import (
	"reflect"
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/internal/layout"
)

// Bundle holds values of one key on their way to its quantiles, so that the key does not cross the shuffle with each of them. The values are
// orderedBits, which are never zero, and zeroes follow them.
type Bundle [8]uint64

// Bundling returns the fold that puts a field of records into Bundles. It skips records in which one of the flags at the offsets valid is
// not set, but their keys remain.
func Bundling(floats func(dst []float64, values layout.Values), of uintptr, valid []uintptr) Fold {
	return Fold{sends: true, Add: func(f Folding) {
		values := make([]float64, len(f.Fresh))
		floats(values, f.values.Field(of))
		for i, v := range values {
			if !Present(f.Value(i), valid) {
				continue
			}
			b := (*Bundle)(f.Acc(i))
			b[0], b[1], b[2], b[3], b[4], b[5], b[6], b[7] = orderedBits(v), b[0], b[1], b[2], b[3], b[4], b[5], b[6]
			if b[7] != 0 {
				f.send(f.at[i])
			}
		}
	}}
}

// PullQuantiles reads one partition of an exchange whose fold is Bundling, and feeds a result for each key to a stream. The function store
// gets the quantiles of each key that has values.
func PullQuantiles(t *Task, src Source, x *Keyed, probabilities []float64, store func(result unsafe.Pointer, quantiles []float64), to Stream) error {
	in, err := NewSide(x.moved, []batch.KeyField{{Type: reflect.TypeFor[string]()}}, nil)
	if err != nil {
		return err
	}
	g := Group{Node: x.Node, In: []*Side{in}, Out: x.Out, Call: func(f *Feed) func(unsafe.Pointer, Values, Values) {
		q, result := newQuantiles(f, probabilities), x.Out.Make(1).First
		return func(key unsafe.Pointer, bundles, _ Values) {
			x.Out.Clear(result, 1)
			x.outKey.DecodeAll(unsafe.Slice((*string)(key), 1), result, 0)
			if found := q.of(bundles); len(found) > 0 {
				store(result, found)
			}
			f.Add(result)
		}
	}}
	return g.Run(t, to, src)
}
