package aggregate

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"unsafe"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/decimal"
	"fletch/internal/base/data/layout"
)

// deferral says how a record crosses the shuffle without being folded. That pays off if accumulators grow with their
// values, as sets do: see growth.
//
// The value of a Reduce is an accumulator, so it takes that place in Keyed.Moved. For other folds, Moved has two more
// fields: a struct of what Add reads, and a flag that says that the row has this instead of an accumulator. The task
// after the shuffle then calls Add: see deferredValues.
type deferral struct {
	fields []deferredField
	values *layout.Layout // the struct; nil if values are accumulators
	offset uintptr        // of the struct or the accumulator in Moved
	flag   uintptr        // likewise
}

// deferredField is a field of the records that Add reads.
type deferredField struct {
	*layout.Layout
	inRecord, inValues uintptr // its offsets
}

// maxDeferringBytes limits the size of an accumulator, because each row with values has an empty one.
const maxDeferringBytes = 256

// newDeferral returns nil unless accumulators are costly, and Add can't tell on which side of the shuffle it runs.
func newDeferral(x *Keyed) *deferral {
	fold := &x.Fold
	if len(x.Key) == 0 || fold.Borrows || !isCostly(x.Acc) {
		return nil
	}
	if fold.Reduces {
		value := deferredField{Layout: layout.Of(x.Acc), inRecord: x.Value.Offset}
		return &deferral{fields: []deferredField{value}, offset: accOffset}
	}
	if fold.Grows == 0 || x.Acc.Size() > maxDeferringBytes || !crossesUnchanged(x.Acc) {
		return nil
	}
	d := new(deferral)
	var members []reflect.StructField
	for i, f := range outermost(x.addedFields()) {
		if !crossesUnchanged(f.Type) {
			return nil
		}
		d.fields = append(d.fields, deferredField{Layout: layout.Of(f.Type), inRecord: f.Offset})
		members = append(members, reflect.StructField{Name: fmt.Sprint("F", i), Type: f.Type})
	}
	if len(members) == 0 {
		return nil
	}
	d.values = layout.Of(reflect.StructOf(members))
	for i := range d.fields {
		d.fields[i].inValues = d.values.Type.Field(i).Offset
	}
	return d
}

// isCostly reports whether a type has maps, or parts that encode themselves. Appending to a slice and copying it costs
// about as much as deferring its values.
func isCostly(acc reflect.Type) bool {
	codec, err := batch.RowCodecOf(acc)
	return err == nil && codec.Converts() && batch.RowPointed(acc) != nil
}

// addedFields returns the fields of a record that Add reads, with the flags of the Optionals around them.
func (x *Keyed) addedFields() (fields []batch.KeyField) {
	for _, f := range x.Fold.Reads {
		fields = append(fields, f.KeyField)
		for _, offset := range f.Valid {
			fields = append(fields, batch.KeyField{Offset: offset, Type: reflect.TypeFor[bool]()})
		}
	}
	return fields
}

// outermost returns the fields that have bytes and are not within another one. It reorders its argument.
func outermost(fields []batch.KeyField) (outer []batch.KeyField) {
	slices.SortStableFunc(fields, func(a, b batch.KeyField) int { return cmp.Compare(b.Type.Size(), a.Type.Size()) })
	for _, f := range fields {
		if f.Type.Size() > 0 && !slices.ContainsFunc(outer, f.Overlaps) {
			outer = append(outer, f)
		}
	}
	return outer
}

// crossesUnchanged reports whether a shuffle accepts each value of a type, and keeps all of it.
func crossesUnchanged(t reflect.Type) bool {
	_, err := batch.RowCodecOf(t) // it refuses types that contain themselves
	return err == nil && isStoredWhole(t)
}

func isStoredWhole(t reflect.Type) bool {
	switch {
	case convert.Of(t, convert.Shuffle) != nil:
		return false
	case convert.IsTime(t), decimal.Is(t):
		return true
	}
	switch t.Kind() {
	case reflect.Struct:
		for f := range t.Fields() {
			if _, skipped := convert.ColumnName(f); skipped || !f.IsExported() || !isStoredWhole(f.Type) {
				return false
			}
		}
		return true
	case reflect.Map:
		keyer, err := batch.RowKeyerOf(t.Key()) // two keys that are not exact may become one
		return err == nil && keyer.Exact() && isStoredWhole(t.Elem())
	case reflect.Array, reflect.Slice, reflect.Pointer:
		return isStoredWhole(t.Elem())
	default:
		return true
	}
}

// extend returns the fields of Keyed.Moved, given its key and accumulator. The deferral may be nil.
func (d *deferral) extend(fields []reflect.StructField) []reflect.StructField {
	if d == nil || d.values == nil {
		return fields
	}
	n := len(fields)
	fields = append(fields,
		reflect.StructField{Name: "Values", Type: d.values.Type, Tag: `fletch:"values"`},
		reflect.StructField{Name: "Deferred", Type: reflect.TypeFor[bool](), Tag: `fletch:"deferred"`})
	moved := reflect.StructOf(fields)
	d.offset = moved.Field(n).Offset
	d.flag = moved.Field(n + 1).Offset
	return fields
}

// pack stores the values of the numbered records in adjacent rows of Keyed.Moved, which are zero.
func (d *deferral) pack(rows, recs layout.Values, numbers []int32) {
	for _, f := range d.fields {
		to, from := rows.Field(d.offset+f.inValues), recs.Field(f.inRecord)
		for i, number := range numbers {
			f.Copy(to.At(i), from.At(int(number)))
		}
	}
	for i := 0; d.values != nil && i < len(numbers); i++ {
		*d.isDeferred(rows.At(i)) = true
	}
}

// isDeferred returns the flag of a row.
func (d *deferral) isDeferred(row unsafe.Pointer) *bool { return (*bool)(unsafe.Add(row, d.flag)) }

// unpack copies n adjacent structs of values to their places in records.
func (d *deferral) unpack(recs, values layout.Values, n int) {
	for _, f := range d.fields {
		to, from := recs.Field(f.inRecord), values.Field(f.inValues)
		for i := range n {
			f.Copy(to.At(i), from.At(i))
		}
	}
}
