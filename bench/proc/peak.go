package proc

import (
	"fmt"
	"os"
)

// Peaks returns the sum of the memory peaks of a process and its descendants since ResetPeaks.
func Peaks(root int) (bytes int64, err error) {
	err = eachOfTree(root, func(pid int) error {
		s, err := StatusOf(pid)
		bytes += s.Peak
		return err
	})
	return bytes, err
}

// ResetPeaks lowers the peaks of a process and its descendants to the memory that they use now.
func ResetPeaks(root int) error {
	const resetPeak = "5" // see proc_pid_clear_refs(5)
	return eachOfTree(root, func(pid int) error {
		return os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte(resetPeak), 0)
	})
}

// eachOfTree calls visit for a process and its descendants. It ignores the errors of those that have ended.
func eachOfTree(root int, visit func(pid int) error) error {
	pids, err := Tree(root)
	for _, pid := range pids {
		if err := visit(pid); err != nil && !gone(err) {
			return err
		}
	}
	return err
}
