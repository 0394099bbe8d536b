package command

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"syscall"

	"fletch/internal/diag/failpoint"
	"fletch/worker/executor"
)

// serve is the main function of a worker's child process: see package executor.
func serve(ctx context.Context, code Code) error {
	if _, err := failpoint.Open(); err != nil {
		return err
	}
	agent, err := inheritedSocket(3, "agent")
	if err != nil {
		return err
	}
	files, err := inheritedSocket(4, "descriptors")
	if err != nil {
		return errors.Join(err, agent.Close())
	}
	// When a service is stopped, systemd sends SIGTERM to all of its processes by default. This process ends when the
	// agent tells it to.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM)
	return executor.Serve(context.WithoutCancel(ctx), executor.Config{Open: code.Open, Agent: agent, Files: files})
}

// inheritedSocket returns a socket that the parent process has passed.
func inheritedSocket(fd int, name string) (*net.UnixConn, error) {
	f := inherited(fd, name)
	conn, err := net.FileConn(f)
	if err := errors.Join(err, f.Close()); err != nil {
		return nil, fmt.Errorf("descriptor %d is not the socket that a worker passes to its executor: %w", fd, err)
	}
	socket, ok := conn.(*net.UnixConn)
	if !ok {
		return nil, errors.Join(fmt.Errorf("descriptor %d is not a Unix socket", fd), conn.Close())
	}
	return socket, nil
}
