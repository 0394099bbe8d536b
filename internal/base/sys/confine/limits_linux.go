package confine

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// reserved is how many low PIDs the kernel does not reuse (RESERVED_PIDS).
const reserved = 300

// limitProcesses keeps a program from using up the machine's processes. It skips the limits that the kernel lacks.
func limitProcesses() {
	most := 1 << 15
	switch {
	case os.Geteuid() != 0 && kernelHas(5, 14): // before that, the limit counted all processes of the user, and it still spares root
		_ = unix.Setrlimit(unix.RLIMIT_NPROC, &unix.Rlimit{Cur: MaxProcesses, Max: MaxProcesses}) //nolint:errcheck // see above
	case kernelHas(6, 14): // before that, this file was the machine's
		most = MaxProcesses + reserved
		_ = os.WriteFile("/proc/sys/kernel/pid_max", strconv.AppendInt(nil, int64(most), 10), 0) //nolint:errcheck // see above
	}
	// Scripts name files after their process, such as /tmp/sorted.$$. Without this, those of all jobs would have the same few PIDs.
	next := reserved + rand.IntN(most-reserved)
	_ = os.WriteFile("/proc/sys/kernel/ns_last_pid", strconv.AppendInt(nil, int64(next), 10), 0) //nolint:errcheck // see above
}

// kernelHas reports whether the kernel is at least that version.
func kernelHas(major, minor int) bool {
	var name unix.Utsname
	if unix.Uname(&name) != nil {
		return false
	}
	var is, of int
	if _, err := fmt.Sscanf(unix.ByteSliceToString(name.Release[:]), "%d.%d", &is, &of); err != nil {
		return false
	}
	return is > major || is == major && of >= minor
}

// rootCapabilities let root's jobs read and write the files of other users. They grant nothing over mounts and processes.
var rootCapabilities = map[uintptr]bool{
	unix.CAP_CHOWN: true, unix.CAP_DAC_OVERRIDE: true, unix.CAP_FOWNER: true, unix.CAP_FSETID: true, unix.CAP_SETUID: true, unix.CAP_SETGID: true,
}

// dropCapabilities makes sure that the program can't undo the sandbox.
func dropCapabilities() error {
	for c := uintptr(0); c <= unix.CAP_LAST_CAP; c++ {
		if rootCapabilities[c] {
			continue
		}
		if err := unix.Prctl(unix.PR_CAPBSET_DROP, c, 0, 0, 0); err != nil && !errors.Is(err, unix.EINVAL) { // an older kernel has fewer
			return fmt.Errorf("drop capability %d: %w", c, err)
		}
	}
	// Root's programs also get the inheritable ones.
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var sets [2]unix.CapUserData
	if err := unix.Capget(&header, &sets[0]); err != nil {
		return err
	}
	sets[0].Inheritable, sets[1].Inheritable = 0, 0
	if err := unix.Capset(&header, &sets[0]); err != nil {
		return err
	}
	return unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0)
}

// startInGroup lets a program start in the control group of an open directory.
func startInGroup(attr *syscall.SysProcAttr, dir int) { attr.UseCgroupFD, attr.CgroupFD = true, dir }
