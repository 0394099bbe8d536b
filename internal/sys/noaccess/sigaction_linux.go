package noaccess

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// sigaction sets and gets the action of the signal that the region raises. Either may be nil. If the system refuses,
// survivesNilCheck notices.
func sigaction(set, get *action) {
	const maskBytes = 8
	//nolint:errcheck // see above
	unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(unix.SIGSEGV),
		uintptr(unsafe.Pointer(set)), uintptr(unsafe.Pointer(get)), maskBytes, 0, 0)
}
