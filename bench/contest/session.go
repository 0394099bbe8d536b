package contest

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"

	"fletch/bench/proc"
)

// Session is a program that keeps running between its turns, so that neither starting it nor the warm-up of its compiler counts.
// For each turn it reads a line with the arguments as a JSON array, does the work, and prints a line such as "took 0.25s".
type Session struct {
	cmd       *exec.Cmd
	requests  io.Writer
	output    *bufio.Reader // with the standard error
	kill      context.CancelFunc
	temporary string // the program's TMPDIR
}

// StartSession starts a program, with a directory for its temporary files in scratch. The caller must call Close.
func StartSession(ctx context.Context, scratch, program string, args ...string) (_ *Session, err error) {
	if scratch, err = filepath.Abs(scratch); err != nil {
		return nil, err
	}
	s := &Session{}
	if s.temporary, err = os.MkdirTemp(scratch, "session-"); err != nil {
		return nil, err
	}
	ctx, s.kill = context.WithCancel(ctx)
	defer func() {
		if err != nil {
			s.kill()
			err = errors.Join(err, os.RemoveAll(s.temporary))
		}
	}()
	s.cmd = command(ctx, program, args, []string{"TMPDIR=" + s.temporary})
	if s.requests, err = s.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	output, err := s.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	s.cmd.Stderr, s.output = s.cmd.Stdout, bufio.NewReader(output)
	return s, s.cmd.Start()
}

// run gives the program a turn. If ctx ends first, run kills the program and everything that it has started.
func (s *Session) run(ctx context.Context, args []string) (u Usage, err error) {
	defer context.AfterFunc(ctx, s.kill)()
	// A meter would take a noticeable part of a core to inspect the threads and files of a JVM, so the kernel tracks the peak.
	if err := proc.ResetPeaks(s.cmd.Process.Pid); err != nil {
		return u, err
	}
	// If the program has ended, the write fails, and the output says why.
	writeErr := json.NewEncoder(s.requests).Encode(args)
	var output []byte
	for !timeLine.Match(output) {
		line, err := s.output.ReadBytes('\n')
		if output = append(output, line...); err != nil {
			return u, fmt.Errorf("%s ended during %q: %w\n%s", s.cmd, args, cmp.Or(context.Cause(ctx), writeErr, err), output)
		}
	}
	if u.Wall, err = reportedTime(output); err != nil {
		return u, err
	}
	u.PeakBytes, err = proc.Peaks(s.cmd.Process.Pid)
	return u, err
}

// Close kills the program and everything that it has started, and removes their temporary files.
func (s *Session) Close() error {
	s.kill()
	s.cmd.Wait() //nolint:errcheck // it reports the kill, or a failure that run has reported
	return os.RemoveAll(s.temporary)
}
