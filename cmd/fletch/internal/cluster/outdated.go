package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
)

// Outdated reports whether a process of the cluster in a directory runs another program than this one. This happens
// after fletch was rebuilt, because running processes keep their program. If that can't be told, it returns false.
func Outdated(dir string) bool {
	s, err := load(dir)
	if err != nil || s == nil {
		return false
	}
	const this = "/proc/self/exe"
	info, err := os.Stat(this)
	if err != nil {
		return false
	}
	same := []os.FileInfo{info}
	for _, p := range s.all() {
		if !p.running() {
			continue
		}
		program := fmt.Sprintf("/proc/%d/exe", p.PID) // the program itself, even if its file was replaced
		info, err := os.Stat(program)
		if errors.Is(err, fs.ErrNotExist) { // the process has ended
			continue
		}
		if err != nil {
			return false
		}
		if slices.ContainsFunc(same, func(other os.FileInfo) bool { return os.SameFile(info, other) }) {
			continue
		}
		if equal, err := equalFiles(this, program); err != nil || !equal {
			return err == nil
		}
		same = append(same, info)
	}
	return false
}

func equalFiles(a, b string) (bool, error) {
	x, err := os.ReadFile(a)
	if err != nil {
		return false, err
	}
	y, err := os.ReadFile(b)
	return bytes.Equal(x, y), err
}
