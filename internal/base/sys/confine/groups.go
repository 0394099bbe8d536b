package confine

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Groups limit what programs use, with the kernel's control groups (version 2). They need a group whose only process is this one, such as that of
// a systemd unit with Delegate=yes:
//
//	the unit's group
//	├── agent         this process
//	└── jobs          memory.max for all programs together
//	    ├── 1         a program with all that it starts: pids.max; it dies as a whole when memory runs out
//	    └── 2
type Groups struct {
	dir    string
	latest atomic.Int64 // the number of the latest program
}

// groupsRoot is where the control groups are mounted.
const groupsRoot = "/sys/fs/cgroup"

// controllers are what the kernel has to control.
const controllers = "memory pids cpu"

// NewGroups makes this process the agent of its group. memoryBytes limits all programs together. The error says why there are no groups.
func NewGroups(memoryBytes int64) (*Groups, error) {
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return nil, err
	}
	_, path, ok := strings.Cut("\n"+string(own), "\n0::")
	if !ok {
		return nil, errors.New("this machine has no control groups of version 2")
	}
	path, _, _ = strings.Cut(path, "\n")
	g := &Groups{dir: filepath.Join(groupsRoot, path)}
	if err := g.begin(memoryBytes); err != nil {
		return nil, errors.Join(err, g.Close())
	}
	return g, nil
}

// MachineHasGroups reports whether a process could have Groups here, if it were given a group of its own.
func MachineHasGroups() bool { return controls(groupsRoot) == nil }

// controls returns an error unless a group has all the controllers.
func controls(dir string) error {
	has, err := os.ReadFile(filepath.Join(dir, "cgroup.controllers"))
	if err != nil {
		return err
	}
	for name := range strings.FieldsSeq(controllers) {
		if !slices.Contains(strings.Fields(string(has)), name) {
			return fmt.Errorf("the group %s does not control %s", dir, name)
		}
	}
	return nil
}

func (g *Groups) begin(memoryBytes int64) error {
	if err := controls(g.dir); err != nil {
		return err
	}
	for _, dir := range []string{"agent", "jobs"} {
		if err := os.Mkdir(filepath.Join(g.dir, dir), 0o755); err != nil && !errors.Is(err, fs.ErrExist) { //nolint:gosec // the kernel's own mode
			return err
		}
	}
	// A group can't have both processes and groups with limits.
	if err := g.move(".", "agent"); err != nil {
		return err
	}
	add := "+" + strings.ReplaceAll(controllers, " ", " +")
	if err := g.set("cgroup.subtree_control", add); err != nil {
		return err
	}
	return errors.Join(g.set("agent/cpu.weight", "1000"), g.set("jobs/memory.max", strconv.FormatInt(memoryBytes, 10)), g.set("jobs/cgroup.subtree_control", add))
}

// move moves this process to another group. In a container, its init process shares the group and moves with it.
func (g *Groups) move(from, to string) error {
	if err := g.set(to+"/cgroup.procs", "0"); err != nil {
		return err
	}
	if left, err := os.ReadFile(filepath.Join(g.dir, from, "cgroup.procs")); err == nil && string(left) == "1\n" {
		return g.set(to+"/cgroup.procs", "1")
	}
	return nil
}

func (g *Groups) set(name, value string) error {
	return os.WriteFile(filepath.Join(g.dir, name), []byte(value), 0)
}

// Close restores the unit's group. All programs must have ended.
func (g *Groups) Close() error {
	if g == nil {
		return nil
	}
	// These fail if begin did not get that far, and systemd removes what is left.
	_ = unix.Rmdir(filepath.Join(g.dir, "jobs"))                                        //nolint:errcheck // see above
	_ = g.set("cgroup.subtree_control", "-"+strings.ReplaceAll(controllers, " ", " -")) //nolint:errcheck // see above
	_ = g.move("agent", ".")                                                            //nolint:errcheck // see above
	if err := unix.Rmdir(filepath.Join(g.dir, "agent")); !errors.Is(err, unix.ENOENT) {
		return err
	}
	return nil
}

// Group is the control group of one program.
type Group struct{ dir *os.File }

// New returns a group for a program, or nil if there are no groups.
func (g *Groups) New() (*Group, error) {
	if g == nil {
		return nil, nil
	}
	name := "jobs/" + strconv.FormatInt(g.latest.Add(1), 10)
	if err := os.Mkdir(filepath.Join(g.dir, name), 0o755); err != nil { //nolint:gosec // the kernel's own mode
		return nil, err
	}
	err := errors.Join(g.set(name+"/pids.max", strconv.Itoa(MaxProcesses)), g.set(name+"/memory.oom.group", "1"))
	if err == nil {
		var dir *os.File
		if dir, err = os.Open(filepath.Join(g.dir, name)); err == nil {
			return &Group{dir}, nil
		}
	}
	return nil, errors.Join(err, unix.Rmdir(filepath.Join(g.dir, name)))
}

// Apply lets a command start in the group.
func (g *Group) Apply(cmd *exec.Cmd) {
	if g == nil {
		return
	}
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	startInGroup(cmd.SysProcAttr, int(g.dir.Fd()))
}

// UserWeight is the weight to divide among the groups of one user. It is ten times that of a new group.
const UserWeight = 1000

// SetWeight sets the group's share of busy cores, from 1 to UserWeight.
func (g *Group) SetWeight(weight int) error {
	if g == nil {
		return nil
	}
	return os.WriteFile(filepath.Join(g.dir.Name(), "cpu.weight"), []byte(strconv.Itoa(weight)), 0)
}

// MaskOthers hides the other groups in a sandbox. Even where they are read-only, a program could start processes in them, beyond its limits.
func (g *Group) MaskOthers(r *Sandbox) {
	if g != nil {
		r.Hide, r.Read = append(r.Hide, groupsRoot), append(r.Read, g.dir.Name())
	}
}

// OOMKilled reports whether the kernel has killed the program because the memory for all programs was used up.
func (g *Group) OOMKilled() bool {
	if g == nil {
		return false
	}
	events, err := os.ReadFile(filepath.Join(g.dir.Name(), "memory.events"))
	_, killed, ok := strings.Cut(string(events), "\noom_kill ")
	return err == nil && ok && !strings.HasPrefix(killed, "0")
}

// Close ends what the program has left, and removes the group.
func (g *Group) Close() error {
	if g == nil {
		return nil
	}
	err := os.WriteFile(filepath.Join(g.dir.Name(), "cgroup.kill"), []byte("1"), 0)
	if errors.Is(err, fs.ErrNotExist) { // before Linux 5.14
		err = nil
	}
	for range removeTries {
		gone := unix.Rmdir(g.dir.Name())
		if !errors.Is(gone, unix.EBUSY) {
			return errors.Join(err, gone, g.dir.Close())
		}
		time.Sleep(10 * time.Millisecond) // the processes need a moment to end
	}
	return errors.Join(err, fmt.Errorf("a process in %s does not end", g.dir.Name()), g.dir.Close())
}

// removeTries is how often a group is tried to be removed, every 10 ms.
const removeTries = 200
