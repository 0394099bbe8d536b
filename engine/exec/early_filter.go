package exec

import "unsafe"

// EarlyFilter lets the root of a stage filter its records before it puts them in order. It is a Filter, and there are
// only Maps and Filters between the root and it. Their functions may get a record twice, and in any order.
type EarlyFilter struct {
	Type *Type // of the records that the filter keeps; they point only to strings
	out  *Output
}

// newEarlyFilter returns the Stream.EarlyFilter of a filter with an output.
func newEarlyFilter(t *Task, out *Output, to Stream) *EarlyFilter {
	switch {
	case to.EarlyFilter != nil:
		return to.EarlyFilter
	case t.limited || t.Sampled || !out.typ.plain: // these may need only the first records
		return nil
	default:
		return &EarlyFilter{Type: out.typ, out: out}
	}
}

// InAnyOrder returns a Map that feeds another stream, with the EarlyFilter of that. Its function must keep no state.
func (s Stream) InAnyOrder(to Stream) Stream {
	s.EarlyFilter = to.EarlyFilter
	return s
}

// Try feeds n adjacent records to the stream that has the filter. What the filter keeps goes to keep instead of the
// next operator, with the number of the record that it came from.
func (f *EarlyFilter) Try(s Stream, first unsafe.Pointer, n int, keep func(kept unsafe.Pointer, number int)) {
	next := f.out.to
	defer func() { f.out.to = next }()
	f.out.to = func(v Vector) bool {
		for i, row := range v.Rows {
			keep(f.Type.Values(v.First).At(i), int(^row))
		}
		return true
	}
	var rows [VectorRows]int32
	for i := range n {
		rows[i] = ^int32(i) // a negative number is no row of a batch
	}
	s.Consume(Vector{First: first, Rows: rows[:n]})
}

// Output returns the way to the operator after the filter, for the records that Try has kept.
func (f *EarlyFilter) Output() *Output { return f.out }
