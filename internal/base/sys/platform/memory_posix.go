//go:build darwin || (linux && fletch_posix)

package platform

import "golang.org/x/sys/unix"

// PeakMemory returns the largest resident size of this process so far, in bytes, or zero if that is unknown.
func PeakMemory() int64 {
	var u unix.Rusage
	if unix.Getrusage(unix.RUSAGE_SELF, &u) != nil {
		return 0
	}
	return u.Maxrss * maxRSSUnit
}

// PreferHugePages asks for huge pages for some memory. Without them, a job is only slower.
func PreferHugePages([]byte) {}

// LimitData limits the data of this process, if that is possible. macOS counts address space that is only reserved,
// and refuses any useful limit.
func LimitData(uint64) error { return nil }
