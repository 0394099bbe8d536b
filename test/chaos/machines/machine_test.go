//go:build machines

package machines

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"fletch/test/harness"
)

// machine has an address and a disk of a given size. The tests run on the router between the machines.
type machine struct {
	name    string
	address string // without a port
	disk    *disk
	network string // file
	hidden  string // a directory that is empty for its processes, as if a file system were not mounted
	alone   bool   // its processes see no files of the tests but those of its own disk
}

// machines get numbers that have not been used before.
var machines int

func newMachine(t *testing.T, name string, diskBytes int64) *machine {
	t.Helper()
	machines++
	here, wire := fmt.Sprintf("10.77.%d.1", machines), fmt.Sprint("wire", machines)
	m := &machine{name: name, address: fmt.Sprintf("10.77.%d.2", machines), disk: newDisk(t, diskBytes), network: "/run/netns/" + name}
	harness.Must(t, errors.Join(
		ip("netns", "add", name),
		ip("link", "add", wire, "type", "veth", "peer", "name", "eth0", "netns", name),
		ip("address", "add", here+"/24", "dev", wire),
		ip("link", "set", wire, "up"),
		ip("-n", name, "address", "add", m.address+"/24", "dev", "eth0"),
		ip("-n", name, "link", "set", "eth0", "up"),
		ip("-n", name, "link", "set", "lo", "up"),
		ip("-n", name, "route", "add", "default", "via", here),
	))
	t.Cleanup(func() { harness.Must(t, errors.Join(ip("link", "delete", wire), ip("netns", "delete", name))) })
	return m
}

// ip runs the command of that name.
func ip(args ...string) error {
	if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("ip %v: %w: %s", args, err, out)
	}
	return nil
}

// start starts a command on the machine.
func (m *machine) start(c *exec.Cmd) error {
	started := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked: the thread is in the machine's network, and ends with the goroutine
		network, err := os.Open(m.network)
		if err == nil {
			err = errors.Join(unix.Setns(int(network.Fd()), unix.CLONE_NEWNET), network.Close())
		}
		if err == nil && m.hidden != "" {
			if err = unix.Unshare(unix.CLONE_NEWNS); err == nil {
				err = unix.Mount("tmpfs", m.hidden, "tmpfs", 0, "")
			}
		}
		if err == nil && m.alone {
			if err = unix.Unshare(unix.CLONE_NEWNS); err == nil {
				err = only(m.disk.dir, c.Path)
			}
			c.Dir = m.disk.dir
			c.Env = append(c.Env, "HOME="+m.disk.dir, "TMPDIR="+m.disk.dir)
		}
		if err == nil {
			err = c.Start()
		}
		started <- err
	}()
	return <-started
}

// only hides the repository and the tests' files from this thread and its processes, except for a directory and a program.
func only(dir, program string) error {
	repository, err := filepath.Abs("../../..")
	if err != nil {
		return err
	}
	there, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer there.Close()
	executable, err := os.Open(program)
	if err != nil {
		return err
	}
	defer executable.Close()
	shown := func(f *os.File) error {
		return unix.Mount(fmt.Sprint("/proc/thread-self/fd/", f.Fd()), f.Name(), "", unix.MS_BIND, "")
	}
	err = errors.Join(unix.Mount("tmpfs", repository, "tmpfs", 0, ""), unix.Mount("tmpfs", os.TempDir(), "tmpfs", 0, ""))
	if err == nil {
		err = errors.Join(os.MkdirAll(dir, 0o700), os.MkdirAll(filepath.Dir(program), 0o700), os.WriteFile(program, nil, 0o600))
	}
	return errors.Join(err, shown(there), shown(executable))
}

// cut drops what one machine sends to another. The other direction still works.
func (r *trial) cut(from, to *machine) {
	r.t.Helper()
	harness.Must(r.t, ip("rule", "add", "from", from.address, "to", to.address, "blackhole"))
}

// part cuts both directions.
func (r *trial) part(one, other *machine) {
	r.t.Helper()
	r.cut(one, other)
	r.cut(other, one)
}

// heal ends all cuts.
func heal() {
	for ip("rule", "delete", "type", "blackhole") == nil {
	}
}

// disk is a file system of a given size.
type disk struct{ dir string }

func newDisk(t *testing.T, bytes int64) *disk {
	t.Helper()
	d := &disk{dir: t.TempDir()}
	harness.Must(t, unix.Mount("tmpfs", d.dir, "tmpfs", 0, fmt.Sprintf("size=%d", bytes)))
	t.Cleanup(func() { harness.Must(t, unix.Unmount(d.dir, unix.MNT_DETACH)) })
	return d
}

func (d *disk) filler() string { return filepath.Join(d.dir, "filler") }

// fill uses up the remaining room.
func (d *disk) fill(t *testing.T) {
	t.Helper()
	f, err := os.OpenFile(d.filler(), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	harness.Must(t, err)
	defer f.Close()
	for piece := make([]byte, 1<<20); len(piece) > 0; {
		if _, err := f.Write(piece); errors.Is(err, unix.ENOSPC) {
			piece = piece[:len(piece)/2]
		} else {
			harness.Must(t, err)
		}
	}
}

// giveBack frees a part of it.
func (d *disk) giveBack(t *testing.T, bytes int64) {
	t.Helper()
	info, err := os.Stat(d.filler())
	harness.Must(t, err)
	harness.Must(t, os.Truncate(d.filler(), info.Size()-bytes))
}

// free frees all of it, if it was used up.
func (d *disk) free(t *testing.T) {
	t.Helper()
	harness.Must(t, os.RemoveAll(d.filler()))
}
