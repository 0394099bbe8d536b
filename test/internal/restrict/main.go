// Restrict runs a command as on a restrictive machine: as an ordinary user, without namespaces, mounts, Landlock or pidfds.
// That is a Docker container on an old kernel, where Fletch has no sandbox. The filter is no security boundary.
//
//	go run ./test/internal/restrict make test
package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
)

// ordinaryID is the user and group that root becomes.
const ordinaryID = 1000

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: restrict COMMAND [ARGUMENT...]")
		os.Exit(2)
	}
	runtime.LockOSThread() // both the filter and the parent-death signal belong to a thread
	run := execFiltered
	if os.Geteuid() == 0 {
		run = restartAsUser
	}
	err := run(os.Args[1:])
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Exited() {
		os.Exit(exit.ExitCode())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "restrict:", err)
		os.Exit(1)
	}
}

// restartAsUser runs this program in a user namespace that maps root to an ordinary user. That user has no capabilities, so
// file permissions apply. Unlike after setuid, it still owns the checkout and Go's caches, so nothing is compiled again.
func restartAsUser(command []string) error {
	self := exec.Command("/proc/self/exe", command...) //nolint:noctx // it lives as long as this process
	self.Stdin, self.Stdout, self.Stderr = os.Stdin, os.Stdout, os.Stderr
	self.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER,
		UidMappings: []syscall.SysProcIDMap{{ContainerID: ordinaryID, HostID: os.Geteuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{ContainerID: ordinaryID, HostID: os.Getegid(), Size: 1}},
		Pdeathsig:   syscall.SIGTERM,
	}
	if err := self.Start(); err != nil {
		return fmt.Errorf("root needs user namespaces to drop its privileges: %w: run this as an ordinary user", err)
	}
	return self.Wait()
}

// execFiltered replaces this process with the command, which inherits the filter.
func execFiltered(command []string) error {
	path, err := exec.LookPath(command[0])
	if err != nil {
		return err
	}
	if err := installFilter(); err != nil {
		return fmt.Errorf("install the seccomp filter: %w", err)
	}
	return syscall.Exec(path, command, os.Environ())
}
