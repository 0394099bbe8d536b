// Package disktest checks which files and directories the tested code syncs to the disk, and makes these syncs fail. It
// can also simulate file systems with fewer features than the machine's. It intercepts the system calls, so the tested
// code needs no changes. It needs no privileges. Unpack gives tests directories that earlier versions of Fletch have written.
package disktest

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// watch calls f. Before each of the given system calls on f's goroutine, it calls answer.
//
// A filter for system calls (seccomp) blocks each call of one thread until there is an answer. A thread can't remove
// its filter, so f runs on a separate thread, which ends with it.
func watch(calls []uint32, answer func(notification) (reply, error), f func()) error {
	ended, end, err := os.Pipe() // end is closed when f returns
	if err != nil {
		return err
	}
	defer ended.Close()
	type start struct {
		listener int
		err      error
	}
	started := make(chan start, 1)
	var work sync.WaitGroup
	work.Go(func() {
		defer end.Close()
		runtime.LockOSThread() // never unlocked, so the thread ends with the goroutine
		listener, err := filter(calls, unix.SECCOMP_RET_USER_NOTIF, unix.SECCOMP_FILTER_FLAG_NEW_LISTENER)
		started <- start{listener, err}
		if err == nil {
			f()
		}
	})
	defer work.Wait()
	s := <-started
	if s.err != nil {
		return fmt.Errorf("watch system calls by seccomp: %w", s.err)
	}
	return errors.Join(serve(s.listener, int(ended.Fd()), answer), unix.Close(s.listener))
}

// filter makes the kernel take an action on each of the given calls of this thread. It returns a listener if the flags ask for one.
func filter(calls []uint32, action uint32, flags uintptr) (listener int, err error) {
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return 0, err
	}
	program := []unix.SockFilter{{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: 0}} // the system call's number
	for _, call := range calls {
		program = append(program,
			unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: call, Jf: 1},
			unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: action})
	}
	program = append(program, unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW})
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags,
		uintptr(unsafe.Pointer(&unix.SockFprog{Len: uint16(len(program)), Filter: &program[0]})))
	if errno != 0 {
		return 0, errno
	}
	return int(fd), nil
}

// notification is the kernel's struct seccomp_notif.
type notification struct {
	id         uint64
	pid, flags uint32
	call       int32
	arch       uint32
	ip         uint64
	args       [6]uint64
}

// reply is the kernel's struct seccomp_notif_resp.
type reply struct {
	id    uint64
	value int64
	errno int32
	flags uint32
}

// proceed lets the kernel make the call normally (SECCOMP_USER_NOTIF_FLAG_CONTINUE).
var proceed = reply{flags: 1}

func refuse(errno unix.Errno) reply { return reply{errno: -int32(errno)} }

// serve answers the listener's questions until the other end of the pipe ended is closed.
func serve(listener, ended int, answer func(notification) (reply, error)) error {
	var r reply
	repeated := false // a signal interrupted the call before the answer, so the kernel asks again
	for {
		ready := []unix.PollFd{{Fd: int32(listener), Events: unix.POLLIN}, {Fd: int32(ended), Events: unix.POLLIN}}
		if _, err := unix.Poll(ready, -1); err != nil && !errors.Is(err, unix.EINTR) {
			return err
		}
		if ready[0].Revents&unix.POLLIN == 0 {
			if ready[1].Revents != 0 {
				return nil
			}
			continue
		}
		var q notification
		if err := ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&q)); err != nil {
			if errors.Is(err, unix.ENOENT) || errors.Is(err, unix.EINTR) { // a signal interrupted the call before the question was read
				continue
			}
			return err
		}
		if !repeated {
			var err error
			if r, err = answer(q); err != nil {
				return err
			}
		}
		r.id = q.id
		err := ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&r))
		if repeated = errors.Is(err, unix.ENOENT); err != nil && !repeated {
			return err
		}
	}
}

func ioctl(fd int, request uintptr, arg unsafe.Pointer) error {
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), request, uintptr(arg)); errno != 0 {
		return errno
	}
	return nil
}
