// Package platform has the system calls that differ between Linux and macOS. It makes no decisions: a caller gets the
// same result on both systems, or an answer that means "unknown". docs/guide/build.md#platforms lists what users notice.
//
//	*_linux.go   the Linux version
//	*_posix.go   the plain POSIX version, for macOS; the build tag fletch_posix selects it on Linux, to test it
//	native_*.go  the few calls that POSIX lacks and each system spells differently; only these can't be tested on Linux
//
// The POSIX files document each function. Code that only masters and workers run may use Linux directly.
package platform
