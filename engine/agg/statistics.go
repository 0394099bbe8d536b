package agg

import (
	"math"
	"reflect"
	"sync"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/field"
	"fletch/engine/internal/fold"
	"fletch/engine/internal/operator/aggregate"
	"fletch/internal/base/data/decimal"
	"fletch/internal/base/data/layout"
)

// Mean is the arithmetic mean. That of decimals is computed from their exact sum.
func Mean[V Number](into *float64, of *V) Column { return mean(field.To(into), field.To(of)) }

func mean(into, of field.Pointer) Column {
	f := fold.Of(of.Type)
	if !decimal.Is(of.Type) && of.Type.Kind() != reflect.Float64 { // the sum of integers may overflow
		state := fold.State{Name: "mean", Type: reflect.TypeFor[fold.MeanSum](), Add: ofField(f.Mean), Merge: fold.MergeMeans}
		return statistic("Mean", into, state, func(m *fold.MeanSum) (float64, bool) { return m.Sum / float64(m.Count), true }, of)
	}
	finish := func(into, acc unsafe.Pointer, states []uintptr) bool {
		mean := unsafe.Slice((*float64)(into), 1)
		f.Floats(mean, layout.Values{First: unsafe.Add(acc, states[0])})
		mean[0] /= float64(*(*int64)(unsafe.Add(acc, states[1])))
		return true
	}
	states := append(sum(into, of).States, fold.Count)
	return Column{Name: "Mean", Into: into, Of: []field.Pointer{of}, States: states, Finish: finish}
}

// statistic returns a column whose result is a float. It is NaN if result returns false.
func statistic[S any](name string, into field.Pointer, state fold.State, result func(*S) (float64, bool), of ...field.Pointer) Column {
	return Column{Name: name, Into: into, Of: of, States: []fold.State{state}, Finish: func(into, acc unsafe.Pointer, states []uintptr) bool {
		v, ok := result((*S)(unsafe.Add(acc, states[0])))
		if !ok {
			v = math.NaN()
		}
		*(*float64)(into) = v
		return ok
	}}
}

// Variance is the sample variance, which divides by n-1 and needs two values.
func Variance[V Number](into *float64, of *V) Column {
	return spread("Variance", field.To(into), field.To(of), func(variance float64) float64 { return variance })
}

// StdDev is the sample standard deviation: the square root of Variance.
func StdDev[V Number](into *float64, of *V) Column {
	return spread("StdDev", field.To(into), field.To(of), math.Sqrt)
}

// moments are sums of the distances of values from the first one. Sums of the values themselves would lose the variance of large ones, such
// as times (Chan, Golub, LeVeque: Algorithms for Computing the Sample Variance, 1983).
//
// The conversions around products keep Go from fusing them with an addition, so that all architectures round alike.
type moments struct{ N, First, Sum, Squares float64 }

// add adds a value, and returns its distance.
func (m *moments) add(v float64) float64 {
	if m.N == 0 {
		m.First = v
	}
	d := v - m.First
	m.N, m.Sum, m.Squares = m.N+1, m.Sum+d, m.Squares+float64(d*d)
	return d
}

// merge adds at least one other value. It returns by how much their distances grow.
func (m *moments) merge(other moments) (shift float64) {
	if m.N == 0 {
		m.First = other.First
	}
	shift = other.First - m.First
	growth := float64(other.N * shift)
	m.N, m.Sum = m.N+other.N, m.Sum+other.Sum+growth
	m.Squares = m.Squares + other.Squares + float64(shift*(float64(2*other.Sum)+growth))
	return shift
}

// spread returns the sum of the squared distances from the mean.
func (m *moments) spread() float64 { return max(m.Squares-float64(m.Sum/m.N*m.Sum), 0) }

// buffers has room for the values of two fields as floats. Tasks share a fold, so it can't have its own.
var buffers = sync.Pool{New: func() any { return new([2][exec.VectorRows]float64) }}

func spread(name string, into, of field.Pointer, result func(variance float64) float64) Column {
	floats := fold.Of(of.Type).Floats
	state := fold.State{Name: "moments", Type: reflect.TypeFor[moments](), Add: func(f aggregate.Folding, of []uintptr) {
		at, accs, values := f.Parts()
		buffer := buffers.Get().(*[2][exec.VectorRows]float64)
		floats(buffer[0][:len(at)], values.Field(of[0]))
		for i, place := range at {
			(*moments)(accs.At(int(place))).add(buffer[0][i])
		}
		buffers.Put(buffer)
	}, Merge: aggregate.Each(func(m *moments, other moments, _ bool) {
		if other.N > 0 {
			m.merge(other)
		}
	})}
	return statistic(name, into, state, func(m *moments) (float64, bool) { return result(m.spread() / (m.N - 1)), m.N > 1 }, of)
}

// Correlation is Pearson's coefficient of two fields. It needs two different values in each.
func Correlation[X, Y Number](into *float64, x *X, y *Y) Column {
	return correlation(field.To(into), field.To(x), field.To(y))
}

// comoments are the moments of two fields, and the sum of the products of their distances.
type comoments struct {
	X, Y     moments
	Products float64
}

func correlation(into, x, y field.Pointer) Column {
	xFloats, yFloats := fold.Of(x.Type).Floats, fold.Of(y.Type).Floats
	state := fold.State{Name: "comoments", Type: reflect.TypeFor[comoments](), Add: func(f aggregate.Folding, of []uintptr) {
		at, accs, values := f.Parts()
		buffer := buffers.Get().(*[2][exec.VectorRows]float64)
		xFloats(buffer[0][:len(at)], values.Field(of[0]))
		yFloats(buffer[1][:len(at)], values.Field(of[1]))
		for i, place := range at {
			c := (*comoments)(accs.At(int(place)))
			c.Products += float64(c.X.add(buffer[0][i]) * c.Y.add(buffer[1][i]))
		}
		buffers.Put(buffer)
	}, Merge: aggregate.Each(func(c *comoments, other comoments, _ bool) {
		if other.X.N > 0 {
			x, y := c.X.merge(other.X), c.Y.merge(other.Y)
			c.Products += other.Products + float64(x*other.Y.Sum) + float64(y*other.X.Sum) + float64(other.X.N*x*y)
		}
	})}
	return statistic("Correlation", into, state, func(c *comoments) (float64, bool) {
		x, y := c.X.spread(), c.Y.spread()
		r := (c.Products - float64(c.X.Sum/c.X.N*c.Y.Sum)) / (math.Sqrt(x) * math.Sqrt(y))
		return max(-1, min(r, 1)), c.X.N > 0 && x != 0 && y != 0
	}, x, y)
}

// Median is the exact Quantile of 0.5.
func Median[V Number](into *float64, of *V) Column {
	return quantile("Median", field.To(into), field.To(of), 0.5)
}

// Quantile is the exact value below which a fraction p of the values lie. Between two values it interpolates linearly, as SQL's
// percentile_cont and NumPy do. NaN is greater than any number. Quantiles of the same field are computed together.
func Quantile[V Number](into *float64, of *V, p float64) Column {
	return quantile("Quantile", field.To(into), field.To(of), p)
}

func quantile(name string, into, of field.Pointer, p float64) Column {
	state := fold.State{Type: reflect.TypeFor[fold.QuantileState](), Merge: fold.MergeQuantiles, Exact: true, Quantile: p}
	c := statistic(name, into, state, func(q *fold.QuantileState) (float64, bool) { return q.Value, q.Known }, of)
	c.Parameter, c.Err = p, fold.CheckFraction(p)
	return c
}
