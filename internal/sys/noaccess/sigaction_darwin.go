package noaccess

import (
	"syscall"
	"unsafe"
)

// macOS has system calls only through its C library. This file calls that as golang.org/x/sys/unix does, which has no
// sigaction.

//go:cgo_import_dynamic libc_sigaction sigaction "/usr/lib/libSystem.B.dylib"

// sigactionAddress is set in sigaction_darwin.s.
var sigactionAddress uintptr

//go:linkname rawSyscall syscall.rawSyscall
func rawSyscall(function, a1, a2, a3 uintptr) (r1, r2 uintptr, err syscall.Errno)

// sigaction sets and gets the action of the signal that the region raises. Either may be nil. If the system refuses,
// survivesNilCheck notices.
func sigaction(set, get *action) {
	//nolint:errcheck // see above
	rawSyscall(sigactionAddress, uintptr(syscall.SIGBUS), uintptr(unsafe.Pointer(set)), uintptr(unsafe.Pointer(get)))
}
