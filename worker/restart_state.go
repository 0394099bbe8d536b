package worker

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"google.golang.org/protobuf/proto"

	"fletch/internal/base/sys/durable"
	"fletch/internal/cluster/api"
	"fletch/shuffle"
)

// restartState is what a graceful shutdown saves for the next process: the worker's incarnation, and the list of its output files. With it, the
// leader and readers see the next process as the same worker in the same epoch. If anything has changed meanwhile, the state is dropped and the next
// process is a new incarnation.
//
// The contents of the files are not checked here. Each has its attempt's name and its checksums, which are verified when it is served or read.
//
// Invariants:
//
//  1. The state lists all outputs that the worker holds. The agent is frozen first, so none is added or dropped while it is written.
//  2. The outputs are in files before the state is written, and the state before the leader is told to wait for the next process.
//  3. The state is valid only in the same boot. Until then the kernel's cache has the outputs, so they need no sync.
//  4. The state is used at most once: adopt removes it before the agent takes an order. Otherwise a later crash would bring back a list that
//     is out of date, under an incarnation that the masters trust.
//
// A crash before the state is written, or after adopt, leaves none. The next process then deletes all outputs, and their tasks run again.
// After a crash in between, it continues as after a graceful shutdown. If the leader has declared the worker lost by then, it gets a new
// epoch and drops the outputs.
type restartState struct {
	Format      int         `json:"format"`
	Incarnation string      `json:"incarnation"`
	Epoch       uint64      `json:"epoch"`
	Address     string      `json:"address"` // the only one that readers know
	Listen      string      `json:"listen"`  // the address that it listened on
	Fingerprint fingerprint `json:"place"`
	Number      int         `json:"number"` // of the next directory
	Ended       []byte      `json:"ended"`  // an api.Heartbeat with the ends of attempts that no leader has acknowledged
	Jobs        []savedJob  `json:"jobs"`
}

// savedJob is a job whose outputs are saved.
type savedJob struct {
	Job     string           `json:"job"`
	Dir     string           `json:"dir"`     // its name below work
	Outputs map[string]int64 `json:"outputs"` // the lengths of their files, by attempt
}

// fingerprint distinguishes a directory from its copies. It also changes when the machine reboots, because the output files are not synced.
type fingerprint struct {
	Boot  string `json:"boot"`
	Inode uint64 `json:"inode"`
}

// restartFormat is the version of restartState.
const restartFormat = 1

func fingerprintOf(dir string) (fingerprint, error) {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return fingerprint{}, err
	}
	info, err := os.Stat(dir)
	if err != nil {
		return fingerprint{}, err
	}
	return fingerprint{Boot: strings.TrimSpace(string(boot)), Inode: info.Sys().(*syscall.Stat_t).Ino}, nil
}

func restartFile(work string) string { return filepath.Join(work, "kept.json") }

// readRestartState reads and validates the restart state in work. It returns nil if there is none.
func readRestartState(work string) (*restartState, error) {
	state := &restartState{}
	if err := durable.Read(restartFile(work), state); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	here, err := fingerprintOf(work)
	switch {
	case err != nil:
		return nil, err
	case state.Format != restartFormat:
		return nil, fmt.Errorf("it has format %d instead of %d", state.Format, restartFormat)
	}
	if state.Fingerprint != here {
		return nil, errors.New("the machine has restarted, or this is a copy of the directory")
	}
	for _, j := range state.Jobs {
		for attempt, bytes := range j.Outputs {
			info, err := os.Stat(filepath.Join(work, j.Dir, shuffle.FileName(attempt)))
			if err != nil {
				return nil, err
			}
			if info.Size() != bytes {
				return nil, fmt.Errorf("%s has %d bytes instead of %d", info.Name(), info.Size(), bytes)
			}
		}
	}
	return state, nil
}

// sweep deletes everything in work that the state does not name.
func (state *restartState) sweep(work string) error {
	names := map[string]bool{filepath.Base(restartFile(work)): true}
	for _, j := range state.Jobs {
		names[j.Dir] = true
	}
	entries, err := os.ReadDir(work)
	for _, e := range entries {
		if !names[e.Name()] {
			err = errors.Join(err, sweep(filepath.Join(work, e.Name())))
		}
	}
	return err
}

// restartState returns the state without its jobs, which write adds. Running attempts are not included: they run again.
func (a *agent) restartState() (*restartState, error) {
	here, err := fingerprintOf(a.dir.work())
	if err != nil {
		return nil, err
	}
	ended := &api.Heartbeat{}
	for _, o := range a.outcomes.list {
		ended.Ended = append(ended.Ended, o.ended)
	}
	state := &restartState{
		Format: restartFormat, Incarnation: a.incarnation, Epoch: a.epoch, Address: a.address, Listen: a.listener.Addr().String(), Fingerprint: here, Number: a.number,
	}
	state.Ended, err = proto.Marshal(ended)
	return state, err
}

// adopt applies the restart state and deletes its file. It is valid only once, because the files may change from then on.
func (a *agent) adopt(state *restartState) error {
	if state == nil {
		return nil
	}
	if err := os.Remove(restartFile(a.dir.work())); err != nil {
		return err
	}
	ended := &api.Heartbeat{}
	if err := proto.Unmarshal(state.Ended, ended); err != nil {
		return fmt.Errorf("read the restart state: %w", err)
	}
	a.epoch, a.number = state.Epoch, state.Number
	for _, e := range ended.GetEnded() {
		a.outcomes.add(e)
	}
	for _, left := range state.Jobs {
		j, err := a.newJob(&api.JobOrder{Job: left.Job}, filepath.Join(a.dir.work(), left.Dir))
		if err != nil {
			return err
		}
		a.jobs[left.Job] = j
		for attempt := range left.Outputs {
			j.outputs.restore(attempt)
			a.held[attempt] = j
		}
		a.sweep(j)
	}
	a.config.Log.Info("continuing with the outputs of the previous process", "epoch", a.epoch, "jobs", len(a.jobs), "outputs", len(a.held))
	return nil
}
