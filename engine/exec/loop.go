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
			to.Consume(NewVector(record, 1))
		}
		return true // the operators upstream may count records
	}}
}
