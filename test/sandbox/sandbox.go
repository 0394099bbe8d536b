// Package sandbox gives a test program mounts, networks and processes of its own. There it may mount file systems, create networks and start
// daemons. All of that disappears with the test program, however that ends.
//
//	func TestMain(m *testing.M) {
//		code, inside, err := sandbox.Enter()
//		if err != nil {
//			fmt.Fprintln(os.Stderr, err)
//		}
//		if inside {
//			code = m.Run()
//		}
//		os.Exit(code)
//	}
//
// This package is not an API.
package sandbox

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"

	"fletch/internal/base/files/tempdir"
)

// The test program starts itself twice:
//
//	outside   go test's process; it waits
//	first     process 1 of new namespaces: it sets them up and reaps orphaned processes
//	inside    runs the tests
//
// When the first one ends, the kernel ends all other processes in the namespaces. With the last process, the networks and mounts disappear,
// and what was on them.
const placeVariable = "FLETCH_TEST_PLACE"

// Enter returns inside the namespaces. Outside, it returns the tests' exit code when they have ended.
func Enter() (code int, inside bool, err error) {
	switch os.Getenv(placeVariable) {
	case "":
		code, err = outside()
	case "first":
		code, err = first()
	default:
		return 0, true, os.Unsetenv(placeVariable)
	}
	if err != nil {
		return 1, false, err
	}
	return code, false, nil
}

func outside() (code int, err error) {
	// All files are in one directory, which the next run removes if this one is killed.
	dir, release, err := tempdir.New("")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, release()) }()

	runtime.LockOSThread()                                 // the parent-death signal depends on the thread
	self := exec.Command("/proc/self/exe", os.Args[1:]...) //nolint:noctx // go test has a deadline
	self.Env = append(os.Environ(), placeVariable+"=first", "TMPDIR="+dir)
	self.Stdin, self.Stdout, self.Stderr = os.Stdin, os.Stdout, os.Stderr
	self.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: unix.CLONE_NEWNS | unix.CLONE_NEWNET | unix.CLONE_NEWPID, Pdeathsig: syscall.SIGKILL,
	}
	if uid, gid := os.Geteuid(), os.Getegid(); uid != 0 { // the user is root in the namespaces only
		self.SysProcAttr.Cloneflags |= unix.CLONE_NEWUSER
		self.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: uid, Size: 1}}
		self.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: gid, Size: 1}}
	}
	err = self.Run()
	if ended, ok := errors.AsType[*exec.ExitError](err); ok && ended.Exited() {
		return ended.ExitCode(), nil
	}
	if err != nil {
		return 0, fmt.Errorf("these tests need namespaces of their own, which this machine or container does not give to this user: run them as root: %w", err)
	}
	return 0, nil
}

func first() (int, error) {
	err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, "")
	if err == nil {
		err = unix.Mount("proc", "/proc", "proc", 0, "")
	}
	if err == nil {
		err = unix.Mount("tmpfs", "/run", "tmpfs", 0, "") // where ip stores the names of networks
	}
	if err == nil {
		err = loopback()
	}
	if err == nil {
		err = os.Setenv(placeVariable, "inside")
	}
	if err != nil {
		return 0, fmt.Errorf("make namespaces habitable: %w", err)
	}
	tests, err := syscall.ForkExec("/proc/self/exe", os.Args, &syscall.ProcAttr{Env: os.Environ(), Files: []uintptr{0, 1, 2}})
	if err != nil {
		return 0, err
	}
	for {
		var status syscall.WaitStatus
		switch pid, err := syscall.Wait4(-1, &status, 0, nil); {
		case errors.Is(err, syscall.EINTR):
		case err != nil:
			return 0, err
		case pid == tests && status.Signaled():
			return 0, fmt.Errorf("the tests were ended by signal %v", status.Signal())
		case pid == tests:
			return status.ExitStatus(), nil
		}
	}
}

// loopback brings up the only network that there is at first.
func loopback() (err error) {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unix.Close(socket)) }()
	lo, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	lo.SetUint16(unix.IFF_UP)
	return unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, lo)
}
