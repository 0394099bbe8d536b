package exec

import (
	"slices"
	"unsafe"
)

// AnyFalse returns the consumer of booleans that passes one record on if any of them is false.
func AnyFalse(to Stream, record unsafe.Pointer) Stream {
	found := false
	return Stream{Finish: to.Finish, Consume: func(v Vector) bool {
		if !found && slices.Contains(unsafe.Slice((*bool)(v.First), len(v.Rows)), false) {
			found = true
			One(to, record)
		}
		return true // the operators upstream may count records
	}}
}

// One passes on a record that comes from no row.
func One(to Stream, record unsafe.Pointer) { to.Consume(Vector{record, noRows[:1]}) }
