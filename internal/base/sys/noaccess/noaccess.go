// Package noaccess gives out addresses at which every read and write faults. The engine passes them to the functions of
// a job that may take the addresses of fields, but must not use their values.
//
// Go compiles &p.Field with a nil check that loads a byte from p, and it can't continue after a fault. So while such a
// function runs, a signal handler steps over these loads, and passes all other signals on to Go's handler. See
// docs/internals/tricks.md.
package noaccess

import (
	"runtime/debug"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// regionBytes is only address space. It takes no memory.
	regionBytes = 256 << 20
	alignment   = 64
)

// region returns the addresses, which stay reserved until the process ends. It returns nil if the system refuses
// them, or if nil checks can't be skipped.
var region = sync.OnceValue(func() []byte {
	if handlerAddress() == 0 {
		return nil
	}
	pages, err := unix.Mmap(-1, 0, regionBytes, unix.PROT_NONE, unix.MAP_PRIVATE|unix.MAP_ANON)
	if err != nil {
		return nil
	}
	first := unsafe.Pointer(unsafe.SliceData(pages))
	handler.start = uintptr(first)
	if !survivesNilCheck(first) {
		return nil
	}
	return pages
})

// survivesNilCheck reports whether the handler knows the nil checks of this compiler and system.
func survivesNilCheck(p unsafe.Pointer) (survived bool) {
	defer func() { survived = recover() == nil }()
	run(func() { secondOf((*[2]byte)(p)) })
	return survived
}

//go:noinline
func secondOf(pair *[2]byte) *byte { return &pair[1] }

// next is the offset in the region at which Reserve continues.
var next struct {
	sync.Mutex
	offset uintptr
}

// Reserve returns the address of some bytes, aligned for any type, or nil if it has none. They need not be freed:
// nothing is stored there, so Reserve starts again at the beginning when it reaches the end of its addresses.
func Reserve(bytes uintptr) unsafe.Pointer {
	pages := region()
	bytes = (bytes/alignment + 1) * alignment
	if bytes > uintptr(len(pages)) {
		return nil
	}
	next.Lock()
	defer next.Unlock()
	if next.offset+bytes > regionBytes {
		next.offset = 0
	}
	p := unsafe.Add(unsafe.Pointer(unsafe.SliceData(pages)), next.offset)
	next.offset += bytes
	return p
}

// Run calls f, which may take the addresses of fields in reserved bytes. If f reads or writes them, it panics. Calls
// may be nested and concurrent.
//
// Outside of Run, a nil check faults too. A fault ends the process, unless the goroutine has called
// debug.SetPanicOnFault.
func Run(f func()) {
	if region() == nil {
		f()
		return
	}
	run(f)
}

func run(f func()) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	installHandler()
	defer removeHandler()
	f()
}

// Has reports whether Reserve may have returned an address.
func Has(address uintptr) bool { return region() != nil && address-handler.start < regionBytes }
