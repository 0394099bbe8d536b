// Package machine finds out what the machine provides to a process, and what a process uses. What only /proc
// tells is zero on other systems.
package machine

import (
	"bufio"
	"fmt"
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/platform"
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
	if bytes, err := platform.TotalMemory(); err == nil {
		total = int64(bytes)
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
func NoExec(dir string) bool { return platform.FileSystemOf(dir).NoExec }

// Disk returns the size of a directory's file system, and how much of it this process can still fill. Both are zero if that is unknown.
func Disk(dir string) (bytes, free int64) {
	s := platform.FileSystemOf(dir)
	return s.Bytes, s.FreeBytes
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

// IOWait returns how long the machine's cores have been idle while a thread waited for a disk, or zero if that is unknown.
func IOWait() time.Duration {
	var other, ticks int64
	if f, err := os.Open("/proc/stat"); err == nil {
		defer f.Close()
		fmt.Fscanf(bufio.NewReader(f), "cpu %d %d %d %d %d", &other, &other, &other, &other, &ticks) //nolint:errcheck // see above
	}
	return time.Duration(ticks) * 10 * time.Millisecond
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
