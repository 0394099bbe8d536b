package quantile

import (
	"reflect"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/aggregate"
	"fletch/engine/internal/operator/group"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// Bundle holds values of one key on their way to its quantiles, so that the key does not cross the shuffle with each of them. The values are
// orderedBits, which are never zero, and zeroes follow them.
type Bundle [8]uint64

// Bundling returns the fold that puts a field of records into Bundles. It skips records in which one of the flags at the offsets valid is
// not set, but their keys remain. If it were inlined, nothing would be inlined in its result.
//
//go:noinline
func Bundling(floats func(dst []float64, values layout.Values), of uintptr, valid []uintptr) aggregate.Fold {
	return aggregate.Fold{Sends: true, Add: func(f aggregate.Folding) {
		values := make([]float64, len(f.Fresh))
		_, _, recs := f.Parts()
		floats(values, recs.Field(of))
		for i, v := range values {
			if !keyed.Present(f.Value(i), valid) {
				continue
			}
			b := (*Bundle)(f.Acc(i))
			b[0], b[1], b[2], b[3], b[4], b[5], b[6], b[7] = orderedBits(v), b[0], b[1], b[2], b[3], b[4], b[5], b[6]
			if b[7] != 0 {
				f.Send(i)
			}
		}
	}}
}

// Pull reads one partition of an exchange whose fold is Bundling, and feeds a result for each key to a stream. The function store
// gets the quantiles of each key that has values.
func Pull(t *exec.Task, src exec.Source, x *aggregate.Keyed, probabilities []float64, store func(result unsafe.Pointer, quantiles []float64), to exec.Stream) error {
	keys, held := aggregate.NewKeyDecoder(t, x, true), layout.Of(x.Zoned)
	in, err := keyed.NewSide(x.Moved, []batch.KeyField{{Type: reflect.TypeFor[string]()}}, nil)
	if err != nil {
		return err
	}
	g := group.Operator{Node: x.Node, In: []*keyed.Side{in}, Out: x.Out, Call: func(f *exec.Feed) func(unsafe.Pointer, group.Values, group.Values) {
		q, result := newQuantiles(t, x.Node, probabilities), x.Out.Make(1).First
		zones := []unsafe.Pointer{held.Make(1).First}
		mergeZones := func(bundle unsafe.Pointer) { x.MergeZones(zones[0], bundle) }
		return func(key unsafe.Pointer, bundles, _ group.Values) {
			held.Clear(zones[0], 1)
			found := q.of(bundles, mergeZones)
			x.Out.Clear(result, 1)
			keys.Decode(unsafe.Slice((*string)(key), 1), zones, result)
			if len(found) > 0 {
				store(result, found)
			}
			f.Add(result)
		}
	}}
	return g.Run(t, to, src)
}
