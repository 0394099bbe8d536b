package field

import (
	"fmt"
	"reflect"
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/sys/noaccess"
)

// Placeholders returns a record of each type. Reading or writing one faults, now and when the job runs, so no result
// can depend on its value.
func Placeholders(types ...reflect.Type) []Record {
	records := make([]Record, len(types))
	var bytes uintptr
	for _, t := range types {
		bytes += padded(t)
	}
	next := noaccess.Reserve(bytes) // all at once, so that they can't overlap
	for i, t := range types {
		if next == nil {
			records[i] = Record{reflect.New(t).UnsafePointer(), t}
			continue
		}
		records[i] = Record{next, t}
		next = unsafe.Add(next, padded(t))
	}
	return records
}

// padded returns the size of a type, rounded up so that the next placeholder is aligned and has another address.
func padded(t reflect.Type) uintptr {
	const word = 8
	return (t.Size()/word + 1) * word
}

// Describe calls a function of the job that names fields of placeholders. It returns an error if that panics, or reads
// or writes a placeholder. The advice says how such a function gets at values.
func Describe(f func(), advice string) (err error) {
	defer func() {
		value := recover()
		if site, ok := exec.PlaceholderUse(value); ok {
			err = fmt.Errorf("%s reads or writes a placeholder: the function is called once, never with your records, "+
				"and may only take addresses such as &rec.Field; %s; "+
				"for a field behind a pointer, in a slice or in a map, use a Map first", site, advice)
		} else if value != nil {
			err = fmt.Errorf("the function that names fields is called once, with placeholders, and has panicked: %v",
				value)
		}
	}()
	noaccess.Run(f)
	return nil
}
