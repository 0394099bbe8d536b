package agg

import (
	"math"
	"reflect"
	"unsafe"

	"fletch/engine/batch/decimal"
	"fletch/engine/exec"
	"fletch/engine/internal/field"
	"fletch/engine/internal/fold"
	"fletch/engine/internal/layout"
)

// Mean is the arithmetic mean. That of decimals is computed from their exact sum.
func Mean[V Number](into *float64, of *V) Column { return mean(field.To(into), field.To(of)) }

func mean(into, of field.Pointer) Column {
	f := fold.Of(of.Type)
	if !decimal.Is(of.Type) && of.Type.Kind() != reflect.Float64 { // the sum of integers may overflow, and that of float32s is too rough
		state := fold.State{Name: "mean", Type: reflect.TypeFor[fold.MeanSum](), Add: ofField(f.Mean), Merge: fold.MergeMeans}
		return statistic("Mean", into, state, func(m *fold.MeanSum) (float64, bool) { return m.Sum / float64(m.Count), true }, of)
	}
	finish := func(into, acc unsafe.Pointer, states []uintptr) bool {
		mean := unsafe.Slice((*float64)(into), 1)
		f.Floats(mean, layout.Values{First: unsafe.Add(acc, states[0])})
		mean[0] /= float64(*(*int64)(unsafe.Add(acc, states[1])))
		return true
	}
	return Column{Name: "Mean", Into: into, Of: []field.Pointer{of}, States: []fold.State{sum(of.Type), fold.Count}, Finish: finish}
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

// moments are a number of values, their mean, and the sum of their squared distances from it. Sums of squares would lose the variance of
// large values, such as times (Chan, Golub, LeVeque: Algorithms for Computing the Sample Variance, 1983).
type moments struct{ N, Mean, Squares float64 }

// merge adds other values. It returns the distance of the means, and the weight of its square.
func (m *moments) merge(other moments) (distance, weight float64) {
	n := m.N + other.N
	share := other.N / n
	distance, weight = other.Mean-m.Mean, m.N*share
	m.N, m.Mean, m.Squares = n, m.Mean+distance*share, m.Squares+other.Squares+distance*weight*distance
	return distance, weight
}

func spread(name string, into, of field.Pointer, result func(variance float64) float64) Column {
	floats := fold.Of(of.Type).Floats
	state := fold.State{Name: "moments", Type: reflect.TypeFor[moments](), Add: func(f exec.Folding, of []uintptr) {
		values := make([]float64, len(f.Fresh))
		floats(values, f.Values().Field(of[0]))
		for i, v := range values {
			(*moments)(f.Acc(i)).merge(moments{N: 1, Mean: v})
		}
	}, Merge: exec.Each(func(m *moments, other moments, _ bool) {
		if other.N > 0 {
			m.merge(other)
		}
	})}
	return statistic(name, into, state, func(m *moments) (float64, bool) { return result(m.Squares / (m.N - 1)), m.N > 1 }, of)
}

// Correlation is Pearson's coefficient of two fields. It needs two different values in each.
func Correlation[X, Y Number](into *float64, x *X, y *Y) Column {
	return correlation(field.To(into), field.To(x), field.To(y))
}

// comoments are the moments of two fields, and the sum of the products of their distances from the means.
type comoments struct {
	X, Y     moments
	Products float64
}

func (c *comoments) merge(other comoments) {
	x, weight := c.X.merge(other.X)
	y, _ := c.Y.merge(other.Y)
	c.Products += other.Products + x*weight*y
}

func correlation(into, x, y field.Pointer) Column {
	xFloats, yFloats := fold.Of(x.Type).Floats, fold.Of(y.Type).Floats
	state := fold.State{Name: "comoments", Type: reflect.TypeFor[comoments](), Add: func(f exec.Folding, of []uintptr) {
		values := make([]float64, 2*len(f.Fresh))
		xs, ys := values[:len(f.Fresh)], values[len(f.Fresh):]
		xFloats(xs, f.Values().Field(of[0]))
		yFloats(ys, f.Values().Field(of[1]))
		for i := range xs {
			(*comoments)(f.Acc(i)).merge(comoments{X: moments{N: 1, Mean: xs[i]}, Y: moments{N: 1, Mean: ys[i]}})
		}
	}, Merge: exec.Each(func(c *comoments, other comoments, _ bool) {
		if other.X.N > 0 {
			c.merge(other)
		}
	})}
	return statistic("Correlation", into, state, func(c *comoments) (float64, bool) {
		r := c.Products / (math.Sqrt(c.X.Squares) * math.Sqrt(c.Y.Squares))
		return max(-1, min(r, 1)), c.X.Squares != 0 && c.Y.Squares != 0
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
	c.Err = fold.CheckFraction(p)
	return c
}
