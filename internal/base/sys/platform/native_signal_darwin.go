package platform

import (
	"syscall"
	"unsafe"
)

// macOS has system calls only through its C library. This file calls that as golang.org/x/sys/unix does, which has no
// sigaction.

//go:cgo_import_dynamic libc_sigaction sigaction "/usr/lib/libSystem.B.dylib"

// sigactionAddress is set in native_signal_darwin.s.
var sigactionAddress uintptr

//go:linkname rawSyscall syscall.rawSyscall
func rawSyscall(function, a1, a2, a3 uintptr) (r1, r2 uintptr, err syscall.Errno)

// SwapFaultAction is sigaction for the signal that an access to protected memory raises. Either argument may be nil.
func SwapFaultAction(set, get *SignalAction) error {
	_, _, errno := rawSyscall(sigactionAddress, uintptr(syscall.SIGBUS),
		uintptr(unsafe.Pointer(set)), uintptr(unsafe.Pointer(get)))
	if errno != 0 {
		return errno
	}
	return nil
}
