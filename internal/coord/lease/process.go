package lease

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"fletch/internal/sys/vfs"
)

// A process is named by its number and its machine, for people, and by what distinguishes it from all others: when the machine was started, the
// namespace of the number, and when the process was started.

// maxProcBytes is more than the files in /proc have that are read here.
const maxProcBytes = 4 << 10

// ThisProcess names this process.
func ThisProcess() string {
	host, err := os.Hostname()
	if err != nil {
		host = "unknown"
	}
	return fmt.Sprintf("%d %s %s %s", os.Getpid(), started(os.Getpid()), place(), host)
}

// place names the space in which a process has its number.
func place() string {
	boot, err := vfs.ReadRegular("/proc/sys/kernel/random/boot_id", maxProcBytes)
	namespace, failed := vfs.Readlink("/proc/self/ns/pid")
	if errors.Join(err, failed) != nil {
		return "?"
	}
	return strings.TrimSpace(string(boot)) + "/" + namespace
}

// started returns when a process was started, in ticks since the start of the machine. It returns "?" if that can't be seen, and "ended" if
// only its parent has not noticed its end.
func started(pid int) string {
	stat, err := vfs.ReadRegular(fmt.Sprintf("/proc/%d/stat", pid), maxProcBytes)
	_, fields, ok := strings.Cut(string(stat[max(0, strings.LastIndexByte(string(stat), ')')):]), ") ")
	after := strings.Fields(fields)
	const startTime = 22 - 3 // the name is the second field, and the state the first one after it
	if err != nil || !ok || len(after) <= startTime {
		return "?"
	}
	if after[0] == "Z" {
		return "ended"
	}
	return after[startTime]
}

// Ended reports whether a process has certainly ended. That can be seen only on its own machine.
func Ended(process string) bool {
	fields := strings.Fields(process)
	if len(fields) < 4 || fields[2] == "?" || fields[2] != place() {
		return false
	}
	pid, err := strconv.Atoi(fields[0])
	if err != nil || pid <= 0 {
		return false
	}
	if errors.Is(unix.Kill(pid, 0), unix.ESRCH) {
		return true
	}
	is := started(pid)
	return is != "?" && fields[1] != "?" && is != fields[1]
}

// Describe tells people where a process runs. It returns an empty string for a cluster.
func Describe(process string) string {
	fields := strings.Fields(process)
	if len(fields) < 4 {
		return ""
	}
	return fmt.Sprintf("process %s on host %s", fields[0], fields[3])
}
