// Package machine finds out what the machine provides to a process, and what a process uses.
package machine

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// Memory returns how many bytes this process may use: the machine's memory, or the limit of its cgroups if that is
// lower.
func Memory() int64 {
	bytes, _ := MemoryLimit()
	return bytes
}

// MemoryLimit returns the same as Memory, and the cgroup's file that sets the limit. file is empty if no cgroup limits
// the memory.
func MemoryLimit() (bytes int64, file string) {
	total := int64(1 << 30)
	var info unix.Sysinfo_t
	if err := unix.Sysinfo(&info); err == nil {
		total = int64(info.Totalram) * int64(info.Unit)
	}
	if limit, file := cgroupLimit(os.DirFS("/")); limit < total {
		return limit, file
	}
	return total, ""
}

// OpenFiles returns how many files a process may have open at the same time.
func OpenFiles() uint64 {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return 0
	}
	return limit.Max // Go raises the soft limit to this one
}

// NoExec reports whether a directory's file system is mounted noexec, so that programs and plugins in it can't run.
func NoExec(dir string) bool {
	var s unix.Statfs_t
	return unix.Statfs(dir, &s) == nil && s.Flags&unix.ST_NOEXEC != 0
}

// Disk returns the size of a directory's file system, and how much of it this process can still fill. Both are zero if that is unknown.
func Disk(dir string) (bytes, free int64) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return 0, 0
	}
	return int64(s.Blocks) * s.Frsize, int64(s.Bavail) * s.Frsize // Bsize is the best size of a write, which may be larger
}

// CPUTime returns the CPU time that this process has used.
func CPUTime() time.Duration { return cpuTimeOf(unix.RUSAGE_SELF) }

func cpuTimeOf(who int) time.Duration {
	var u unix.Rusage
	if err := unix.Getrusage(who, &u); err != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// PeakMemory returns the largest resident size of this process so far, in bytes. It does not use Maxrss of getrusage,
// which includes the size of the process before it executed this program.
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

// Resident returns the resident memory of a process in bytes, or zero if the process has ended.
func Resident(pid int) int64 {
	resident, _ := ResidentAndMapped(pid)
	return resident
}

// ResidentAndMapped also returns how much of that memory is mapped from files.
func ResidentAndMapped(pid int) (resident, mapped int64) {
	b, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/statm")
	if err != nil {
		return 0, 0
	}
	var size int64
	if _, err := fmt.Sscan(string(b), &size, &resident, &mapped); err != nil {
		return 0, 0
	}
	return resident * int64(os.Getpagesize()), mapped * int64(os.Getpagesize())
}
