package lease

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/platform"
	"fletch/internal/base/sys/vfs"
)

// A process is named by its number and its machine, for people, and by what distinguishes it from all others: when the machine was started, the
// namespace of the number, and when the process was started.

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
	space, err := platform.PIDSpace(vfs.Proc{})
	if err != nil {
		return "?"
	}
	return space
}

// started returns when a process was started. It returns "?" if that can't be seen, and "ended" if only its parent has
// not noticed its end.
func started(pid int) string {
	when, zombie := platform.Started(vfs.Proc{}, pid)
	if zombie {
		return "ended"
	}
	return cmp.Or(when, "?")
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
