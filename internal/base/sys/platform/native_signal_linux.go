package platform

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// SwapFaultAction is sigaction for the signal that an access to protected memory raises. Either argument may be nil.
func SwapFaultAction(set, get *SignalAction) error {
	const maskBytes = 8
	_, _, errno := unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(unix.SIGSEGV),
		uintptr(unsafe.Pointer(set)), uintptr(unsafe.Pointer(get)), maskBytes, 0, 0)
	if errno != 0 {
		return errno
	}
	return nil
}
