package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"fletch/fault"
	"fletch/internal/base/sys/xdg"
)

// state describes a cluster's processes. It is stored as JSON in the cluster's directory:
//
//	DIR/cluster.json   this state
//	DIR/lock           locked while up or down is running
//	DIR/m1, DIR/w1     the data of masters and workers
//	DIR/logs/m1.log    their output
type state struct {
	Format      int        `json:"format"`
	Cluster     string     `json:"cluster"` // its id
	Masters     []*Process `json:"masters"`
	Workers     []*Process `json:"workers"`
	MemoryBytes int64      `json:"memory_bytes,omitempty"` // of all workers together; zero: half of the machine's
	Slots       int        `json:"slots,omitempty"`        // of each worker; zero: the worker's default
	Parallelism int        `json:"parallelism,omitempty"`  // of each worker; zero: its share of the cores
}

// stateFormat is the version of the layout above.
const stateFormat = 1

// Process is a master or a worker.
type Process struct {
	ID      string `json:"id"`
	Address string `json:"address"`
	PID     int    `json:"pid"`               // zero: it does not run
	Started uint64 `json:"started,omitempty"` // in clock ticks since boot; distinguishes the process from a later one with its PID
	Boot    string `json:"boot,omitempty"`    // the kernel's boot ID
}

func stateFile(dir string) string { return filepath.Join(dir, "cluster.json") }

// load returns the state of a directory, or nil if there is none.
func load(dir string) (*state, error) {
	text, err := os.ReadFile(stateFile(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var s state
	if err := json.Unmarshal(text, &s); err != nil {
		return nil, fmt.Errorf("read %s: %w", stateFile(dir), err)
	}
	if s.Format != stateFormat {
		return nil, fmt.Errorf("%s has format %d, but this fletch reads format %d: use the version of fletch that wrote it", stateFile(dir), s.Format, stateFormat)
	}
	return &s, nil
}

// save replaces the state of a directory.
func (s *state) save(dir string) error {
	text, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	path, text := stateFile(dir), append(text, '\n')
	if err = write(path+".new", os.O_CREATE|os.O_TRUNC, text); err == nil {
		err = os.Rename(path+".new", path)
	}
	if fault.IsDiskFull(err) && overwrite(path, text) == nil { // the masters can start on a full disk, and free space
		return nil
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

// overwrite replaces a JSON text within the disk space that its file has. Spaces cover the rest of a longer text, so that one write is enough.
func overwrite(path string, text []byte) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	const block = 4 << 10
	size := int(info.Size())
	if len(text) > (size+block-1)/block*block { // the write could fail halfway
		return syscall.ENOSPC
	}
	return write(path, 0, fmt.Appendf(text, "%*s", max(0, size-len(text)), ""))
}

func write(path string, flags int, text []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|flags, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Sync(), f.Close())
}

// all returns the processes in the order in which they are stopped: workers first.
func (s *state) all() []*Process { return slices.Concat(s.Workers, s.Masters) }

// addresses returns the addresses of the masters.
func (s *state) addresses() []string {
	var list []string
	for _, m := range s.Masters {
		list = append(list, m.Address)
	}
	return list
}

// DefaultDir returns the directory of the local cluster that commands use by default.
func DefaultDir() (string, error) { return xdg.State("cluster") }

// Running returns the addresses of the masters of the cluster in a directory. It returns none if no master is running.
func Running(dir string) ([]string, error) {
	s, err := load(dir)
	if err != nil || s == nil || !slices.ContainsFunc(s.Masters, (*Process).running) {
		return nil, err
	}
	return s.addresses(), nil
}
