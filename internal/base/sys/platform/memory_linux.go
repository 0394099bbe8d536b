//go:build !fletch_posix

package platform

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// PeakMemory does not use Maxrss of getrusage, which includes the size of the process before it executed this program.
func PeakMemory() int64 {
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		return 0
	}
	_, rest, _ := strings.Cut(string(status), "\nVmHWM:")
	var kib int64
	if _, err := fmt.Sscan(rest, &kib); err != nil {
		return 0
	}
	return kib << 10
}

// PreferHugePages calls madvise.
func PreferHugePages(pages []byte) {
	unix.Madvise(pages, unix.MADV_HUGEPAGE) //nolint:errcheck // it is only advice
}

// LimitData sets the soft limit, up to the hard one.
func LimitData(bytes uint64) error {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_DATA, &limit); err != nil {
		return err
	}
	limit.Cur = min(bytes, limit.Max)
	return unix.Setrlimit(unix.RLIMIT_DATA, &limit)
}
