package main

import (
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"fletch/internal/base/sys/confine"
)

// becomeInit does nothing unless the command is a daemon and this process is PID 1, as in a container. Then it runs the command in a child,
// reaps orphans, and exits with the child. The daemon can't reap them itself: waiting for any child would take the exit statuses of its executors.
func becomeInit(args []string) error {
	if os.Getpid() != 1 || len(args) < 2 || args[1] != "master" && args[1] != "worker" {
		return nil
	}
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("start the %s: %w", args[1], err)
	}
	signals := make(chan os.Signal, 8) // a second SIGTERM has a meaning of its own
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGABRT)
	// In its own session, the daemon does not get a signal twice if it is sent to the process group.
	daemon, err := os.StartProcess(self, args, &os.ProcAttr{Files: []*os.File{os.Stdin, os.Stdout, os.Stderr}, Sys: &syscall.SysProcAttr{Setsid: true}})
	if err != nil {
		return fmt.Errorf("start the %s: %w", args[1], err)
	}
	return confine.Reap(daemon, signals)
}
