package main

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// refused are the system calls that always fail.
var refused = map[uint32]unix.Errno{
	unix.SYS_CLONE3:  unix.ENOSYS, // a filter can't read its flags; this error makes callers fall back to clone
	unix.SYS_UNSHARE: unix.EPERM,
	unix.SYS_SETNS:   unix.EPERM,

	unix.SYS_MOUNT:         unix.EPERM,
	unix.SYS_MOUNT_SETATTR: unix.EPERM,
	unix.SYS_MOVE_MOUNT:    unix.EPERM,
	unix.SYS_OPEN_TREE:     unix.EPERM,

	unix.SYS_LANDLOCK_CREATE_RULESET: unix.ENOSYS,
	unix.SYS_LANDLOCK_ADD_RULE:       unix.ENOSYS,
	unix.SYS_LANDLOCK_RESTRICT_SELF:  unix.ENOSYS,
	unix.SYS_PIDFD_OPEN:              unix.ENOSYS,
}

// namespaceFlags make clone fail.
const namespaceFlags = unix.CLONE_NEWCGROUP | unix.CLONE_NEWIPC | unix.CLONE_NEWNET | unix.CLONE_NEWNS |
	unix.CLONE_NEWPID | unix.CLONE_NEWUSER | unix.CLONE_NEWUTS

// Offsets in the kernel's struct seccomp_data.
const (
	numberOffset        = 0
	firstArgumentOffset = 16 // its lower half, on a little-endian machine
)

// BPF instructions. A condition that is false skips Jf instructions.
const (
	load     = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS
	ifEqual  = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	ifAnyBit = unix.BPF_JMP | unix.BPF_JSET | unix.BPF_K
	answer   = unix.BPF_RET | unix.BPF_K
)

// installFilter restricts the calling thread and everything that it starts.
func installFilter() error {
	program := []unix.SockFilter{{Code: load, K: numberOffset}}
	for call, errno := range refused {
		program = append(program, []unix.SockFilter{
			{Code: ifEqual, K: call, Jf: 1},
			{Code: answer, K: unix.SECCOMP_RET_ERRNO | uint32(errno)},
		}...)
	}
	program = append(program, []unix.SockFilter{
		{Code: ifEqual, K: unix.SYS_CLONE, Jf: 3},
		{Code: load, K: firstArgumentOffset},
		{Code: ifAnyBit, K: namespaceFlags, Jf: 1},
		{Code: answer, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)},
		{Code: answer, K: unix.SECCOMP_RET_ALLOW},
	}...)

	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}
	// Without this flag, kernels before 5.16 slow a filtered process down with Spectre mitigations.
	const flags = unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW
	filter := unix.SockFprog{Len: uint16(len(program)), Filter: &program[0]}
	_, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&filter)))
	if errno != 0 {
		return errno
	}
	return nil
}
