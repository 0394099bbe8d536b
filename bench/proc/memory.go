package proc

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// Memory returns how many bytes some processes and their descendants use now. It adds up their resident memory and the
// memory files that they have open. They run the same program, so the pages of the program and its libraries count
// once, as the maximum over all processes. Each memory file also counts once, whether it is mapped or not. Processes that have ended use
// nothing.
func Memory(roots ...int) (bytes int64, err error) {
	files, program := memoryFiles{}, int64(0)
	for _, root := range roots {
		pids, err := Tree(root)
		if err != nil {
			return 0, err
		}
		for _, pid := range pids {
			s, err := StatusOf(pid)
			if gone(err) {
				continue
			}
			if err != nil {
				return 0, err
			}
			bytes += s.Resident - s.Shared - s.Files
			program = max(program, s.Files)
			if err := files.add(pid); err != nil {
				return 0, err
			}
		}
	}
	return bytes + program + files.bytes(), nil
}

// memoryFiles holds the sizes of memory files by inode, because several processes may have the same file open.
type memoryFiles map[uint64]int64

// add adds the memory files that a process has open.
func (m memoryFiles) add(pid int) error {
	dir := fmt.Sprintf("/proc/%d/fd", pid)
	open, err := os.ReadDir(dir)
	if gone(err) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, file := range open {
		path := filepath.Join(dir, file.Name())
		name, err := os.Readlink(path)
		if err != nil || !strings.HasPrefix(name, "/memfd:") {
			continue // not a memory file, or closed in the meantime
		}
		var s syscall.Stat_t
		if err := syscall.Stat(path, &s); err == nil {
			m[s.Ino] = s.Blocks * 512
		}
	}
	return nil
}

func (m memoryFiles) bytes() (sum int64) {
	for _, bytes := range m {
		sum += bytes
	}
	return sum
}
