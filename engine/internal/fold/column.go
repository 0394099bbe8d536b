// Package fold has the loops that aggregate values, and combines several of them into the fold of a Summarize. Package agg describes the
// columns of a result with the types here, and package engine adds the operators that compute them.
package fold

import (
	"errors"
	"fmt"
	"math/bits"
	"reflect"
	"unsafe"

	"fletch/engine/internal/field"
	"fletch/engine/internal/operator/aggregate"
	"fletch/internal/base/data/batch"
)

// Column says how one field of a result is computed.
type Column struct {
	Name string // of the function that made it, for messages and Summary.Signature
	Into field.Pointer
	// Parameter is the number that the function was given, if any, such as the probability of a quantile.
	Parameter float64
	// Of are the fields of the input that it is computed from. It skips records in which one of them is in an Optional without a value.
	Of []field.Pointer
	// NeedsOptional is set if the column makes no sense otherwise.
	NeedsOptional bool
	// Key is set if the field is a part of the key. There are no states then.
	Key    bool
	States []State
	// Finish stores the result of the states, whose offsets in the accumulator it gets. It returns false if there is none.
	Finish func(into, acc unsafe.Pointer, states []uintptr) bool
	Err    error
	// WithTies returns the same column with ties. It is nil unless the column is a list of the first values.
	WithTies func() Column
	// Bounded is set if the number of records, or the bounds that a file has of the field, give the result.
	Bounded bool
	// Grouping is set if the field says which keys a grouping set leaves out.
	Grouping bool

	// A column with one of these sets no field itself. If is a condition on the field Of for the columns Then. Sets are grouping sets.
	If   func(of unsafe.Pointer) bool
	Then []Column
	Sets [][]Column
}

// State is a part of an accumulator. Its zero value is that of no records.
type State struct {
	// Name identifies the fold. Columns share states with the same name and fields, unless it is empty.
	Name string
	Type reflect.Type
	// Add folds records. It gets the offsets of the column's fields in them. It is nil if the state needs all values at once: then Distinct
	// or Quantile says what it holds.
	Add   func(f aggregate.Folding, of []uintptr)
	Merge aggregate.Folder
	Exact bool // its value is the same for any order and grouping of the records
	// Selects is set if the state begins with the first field of one of the records, and allocates nothing.
	Selects bool
	// Custom is set if the job supplies the fold. Only such folds can be wrong, so only they are checked.
	Custom bool
	Grows  int64 // see aggregate.Fold
	// Distinct makes the state an int64, the number of different values.
	Distinct bool
	// Quantile is the probability of a state that is a QuantileState.
	Quantile float64
}

// CheckFraction returns what is wrong with the probability of a quantile.
func CheckFraction(p float64) error {
	if p >= 0 && p <= 1 {
		return nil
	}
	return fmt.Errorf("the fraction is %v: it must be from 0 to 1", p)
}

// Count is the number of records.
var Count = State{
	Name: "count", Type: reflect.TypeFor[int64](), Add: func(f aggregate.Folding, _ []uintptr) { aggregate.CountFold.Add(f) }, Merge: aggregate.CountFold.Merge, Exact: true,
}

// QuantileState is a quantile, once it has been computed.
type QuantileState struct {
	Value float64
	Known bool
}

// MergeQuantiles merges QuantileStates, of which at most one is known.
func MergeQuantiles(f aggregate.Folding) {
	for i := range f.Fresh {
		if other := (*QuantileState)(f.Value(i)); other.Known {
			*(*QuantileState)(f.Acc(i)) = *other
		}
	}
}

// Present calls fold with runs of the values whose flags at the offsets valid are all set. There is at least one offset.
func Present(f aggregate.Folding, valid []uintptr, fold func(aggregate.Folding)) {
	_, _, values := f.Parts()
	for base := 0; base < len(f.Fresh); base += 64 { // a branch for each value would be unpredictable
		n := min(64, len(f.Fresh)-base)
		present := ^uint64(0)
		for _, offset := range valid {
			flags, set := values.Field(offset), uint64(0)
			for i := base + n - 1; i >= base; i-- {
				set = set<<1 | uint64(*(*uint8)(flags.At(i)))
			}
			present &= set
		}
		for present != 0 {
			from := bits.TrailingZeros64(present)
			to := from + bits.TrailingZeros64(^(present >> from))
			fold(f.Cut(base+from, base+to))
			present = present >> to << to
		}
	}
}

// CheckAccumulator returns what is wrong with a type as an accumulator. A record may have unexported fields, which are left out; an
// accumulator would lose what is in them. Some fields may be left out by their tag, as they can be caches, but not all.
func CheckAccumulator(acc reflect.Type) error {
	codec, err := batch.RowCodecOf(acc)
	if wrong, ok := errors.AsType[*batch.UnsupportedError](err); ok && wrong.Unexported {
		return &batch.UnsupportedError{Type: wrong.Type, Field: wrong.Field, Unexported: true,
			Why: "is not exported; export it, as an accumulator crosses the shuffle with its exported fields only, or give its type a codec with engine.RegisterCodec"}
	}
	if err != nil || codec.Schema().NumFields() > 0 {
		return nil // the operator reports what is wrong with any record
	}
	for f := range acc.Fields() {
		if f.Name != "_" {
			return fmt.Errorf("type %v: no field of the accumulator crosses the shuffle, so all results would be that of an empty one; "+
				"export %s, without the tag `fletch:\"-\"`", acc, f.Name)
		}
	}
	return nil
}
