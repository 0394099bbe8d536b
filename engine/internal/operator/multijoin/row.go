package multijoin

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/field"
	"fletch/internal/base/data/layout"
)

// row is the type of the records that some joined inputs make.
type row struct {
	*exec.Type
	inputs  []int
	offsets map[int]uintptr // by input
	members []reflect.Type  // of the struct that concat makes; for another row, only its own type
}

// input returns the records of one input as a row.
func (q *Query) input(number int) row {
	typ := q.Inputs[number].Type
	return row{Type: typ, inputs: []int{number}, offsets: map[int]uintptr{number: 0}, members: []reflect.Type{typ.Type}}
}

// result returns the job's own type as a row of some inputs.
func (q *Query) result(inputs []int) row {
	r := row{Type: q.Out, inputs: inputs, offsets: map[int]uintptr{}}
	for _, input := range inputs {
		r.offsets[input] = q.Inputs[input].Offset
	}
	return r
}

// concat returns the row that begins with one row and ends with another, so that a join makes it with two copies.
func concat(left, right row) (out row, err error) {
	out = row{inputs: slices.Concat(left.inputs, right.inputs), offsets: maps.Clone(left.offsets)}
	out.members = append(slices.Clone(left.members), right.Type.Type)
	fields := make([]reflect.StructField, len(out.members))
	for i, member := range out.members {
		fields[i] = reflect.StructField{Name: fmt.Sprint("Member", i), Type: member}
	}
	typ := reflect.StructOf(fields)
	for input, offset := range right.offsets {
		out.offsets[input] = typ.Field(len(fields)-1).Offset + offset
	}
	out.Type, err = exec.TypeOf(typ)
	return out, err
}

func (r row) has(f Field) bool { return slices.Contains(r.inputs, f.Input) }

// place returns where a field is in the row.
func (r row) place(f Field) field.Place {
	offset, moved := r.offsets[f.Input], field.Place{KeyField: f.KeyField}
	moved.Offset += offset
	for _, flag := range f.Valid {
		moved.Valid = append(moved.Valid, flag+offset)
	}
	return moved
}

// uncompared returns the fields of a key that a join of the row has to compare. If several of its inputs have the key, an earlier join has
// compared all their fields, and one stands for the others.
func (r row) uncompared(key []Field) (places []field.Place) {
	fields := slices.DeleteFunc(slices.Clone(key), func(f Field) bool { return !r.has(f) })
	if slices.ContainsFunc(fields, func(f Field) bool { return f.Input != fields[0].Input }) {
		fields = fields[:1]
	}
	for _, f := range fields {
		places = append(places, r.place(f))
	}
	return places
}

// part is a value that is copied from one row to another.
type part struct {
	*layout.Layout
	from, to uintptr
}

// parts returns what each of two rows contributes to a third. The right row is copied second, as it may begin in the padding of the left.
func (q *Query) parts(left, right, out row) (parts [2][]part) {
	for side, r := range []row{left, right} {
		if out.Type != q.Out { // see concat
			parts[side] = []part{{Layout: r.Layout, to: out.offsets[r.inputs[0]]}}
			continue
		}
		for _, input := range r.inputs {
			parts[side] = append(parts[side], part{q.Inputs[input].Type.Layout, r.offsets[input], out.offsets[input]})
		}
	}
	return parts
}

// pairing returns the function that makes a row out of the parts of two others.
func pairing(parts [2][]part) func(result, l, r unsafe.Pointer) {
	return func(result, l, r unsafe.Pointer) {
		for _, p := range parts[0] {
			p.Copy(unsafe.Add(result, p.to), unsafe.Add(l, p.from))
		}
		for _, p := range parts[1] {
			p.Copy(unsafe.Add(result, p.to), unsafe.Add(r, p.from))
		}
	}
}

// moves returns what does the same for many rows.
func moves(parts [2][]part) *[2]layout.Moves {
	var both [2]layout.Moves
	for side := range parts {
		for _, p := range parts[side] {
			both[side].Add(p.Layout, p.from, p.to)
		}
	}
	return &both
}
