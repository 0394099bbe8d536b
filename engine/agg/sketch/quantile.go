package sketch

import (
	"math"
	"unsafe"

	"github.com/DataDog/sketches-go/ddsketch"
	"github.com/DataDog/sketches-go/ddsketch/mapping"
	"github.com/DataDog/sketches-go/ddsketch/store"

	"fletch/engine/agg"
	"fletch/engine/internal/field"
	"fletch/engine/internal/fold"
	"fletch/internal/base/data/layout"
)

// Quantile estimates the value below which a fraction p of the values lie. The estimate is within 1% of one of the two values between which
// agg.Quantile interpolates. The error is relative to the value, so subtract an origin from timestamps first. NaN is greater than any number.
// Values beyond ±1e300 count as infinite, and those within ±1e-307 may count as 0.
//
// It uses a DDSketch, which has 115 counters for each power of ten that the values span. Quantiles of the same field share it.
func Quantile[V agg.Number](into *float64, of *V, p float64) agg.Column {
	return quantile(field.To(into), field.To(of), p)
}

func quantile(into, of field.Pointer, p float64) agg.Column {
	floats := fold.Of(of.Type).Floats
	bits := func(values layout.Values, n int, add func(int, uint64)) {
		all := make([]float64, n)
		floats(all, values)
		for i, v := range all {
			add(i, math.Float64bits(v))
		}
	}
	return agg.Column{
		Name: "sketch.Quantile", Parameter: p, Into: into, Of: []field.Pointer{of}, Err: fold.CheckFraction(p),
		States: folding("ddsketch", (*samples).add, (*samples).merge, bits),
		Finish: func(into, acc unsafe.Pointer, states []uintptr) bool {
			v, empty := ofFloats(*(*samples)(unsafe.Add(acc, states[0]))).GetValueAtQuantile(p) // NaN if it is empty
			*(*float64)(into) = restored(v)
			return empty == nil
		},
	}
}

// samples is the accumulator of Quantile.
type samples struct {
	Encoded []byte   // a sketch of the earlier values; it may be a view of a batch, and is replaced instead of changed
	Recent  []uint64 // the bits of the others
}

// add adds a value. It encodes the values once there are enough to pay for decoding the sketch.
func (s *samples) add(bits uint64) {
	if s.Recent = append(s.Recent, bits); len(s.Recent) >= max(256, len(s.Encoded)/8) {
		*s = samples{Encoded: encodeFloats(*s)}
	}
}

func (s *samples) merge(other samples) {
	if len(s.Encoded) > 0 && len(other.Encoded) > 0 {
		*s = samples{Encoded: encodeFloats(*s, other)}
		return
	}
	if len(other.Encoded) > 0 {
		s.Encoded = other.Encoded
	}
	for _, bits := range other.Recent {
		s.add(bits)
	}
}

// A DDSketch takes only finite values. So an infinity is stored as twice this limit, and NaN as four times.
const finite = 1e300

func stored(v float64) float64 {
	switch {
	case v != v:
		return 4 * finite
	case math.Abs(v) > finite:
		return math.Copysign(2*finite, v)
	}
	return v
}

func restored(v float64) float64 {
	switch {
	case v > 3*finite:
		return math.NaN()
	case math.Abs(v) > 1.5*finite:
		return v * math.Inf(1)
	}
	return v
}

var bins, _ = mapping.NewLogarithmicMapping(0.01) //nolint:errcheck // the accuracy is valid

// ofFloats returns the sketch of some states. Its stores never collapse bins, so the error has the same bound for all quantiles.
func ofFloats(states ...samples) *ddsketch.DDSketch {
	all := ddsketch.NewDDSketchFromStoreProvider(bins, store.BufferedPaginatedStoreConstructor)
	for _, s := range states {
		must(all.DecodeAndMergeWith(s.Encoded))
		for _, bits := range s.Recent {
			must(all.Add(stored(math.Float64frombits(bits))))
		}
	}
	return all
}

func encodeFloats(states ...samples) (encoded []byte) {
	ofFloats(states...).Encode(&encoded, true)
	return encoded
}
