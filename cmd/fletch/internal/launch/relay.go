package launch

import (
	"errors"
	"io"
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/base/auth/mask"
)

// pipeBytes is the most that a pipe can hold.
const pipeBytes = 1 << 20

// startRelays replaces the child's standard output and error by pipes whose content is masked. The child can't do that
// itself, because Go's runtime and the programs that a job starts write straight to its descriptors. It also gets the
// real ones: to write its records unchanged, and to find the size of the terminal.
func (c *child) startRelays() (err error) {
	c.cmd.Env = append(c.cmd.Env, mask.OutputsVariable+"="+strconv.Itoa(statusFD+len(c.cmd.ExtraFiles)))
	c.cmd.ExtraFiles = append(c.cmd.ExtraFiles, os.Stdout, os.Stderr)
	stdout, _ := os.Stdout.Stat() //nolint:errcheck // SameFile is false for nil
	stderr, _ := os.Stderr.Stat() //nolint:errcheck // as above
	c.cmd.Stderr, err = c.startRelay(os.Stderr)
	c.cmd.Stdout = c.cmd.Stderr // if both go to one file, one pipe keeps their order
	if err == nil && !os.SameFile(stdout, stderr) {
		c.cmd.Stdout, err = c.startRelay(os.Stdout)
	}
	return err
}

// startRelay returns a pipe whose masked content goes to a file. After a failed write it closes the pipe, so that the
// child's writes fail too.
func (c *child) startRelay(to *os.File) (*os.File, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	c.pipes = append(c.pipes, reader)
	c.relays.Go(func() {
		defer writer.Close()
		defer reader.Close()
		relay(c.config.Mask.Writer(to), reader) //nolint:errcheck // this is where errors would be shown
	})
	return writer, nil
}

// relay copies until the pipe's deadline, and then what is left in the pipe.
func relay(to *mask.Writer, pipe *os.File) error {
	if _, err := io.Copy(to, pipe); !errors.Is(err, os.ErrDeadlineExceeded) {
		return err
	}
	rest, n := make([]byte, pipeBytes), 0
	raw, _ := pipe.SyscallConn()                                      //nolint:errcheck // it fails only for nil
	raw.Control(func(fd uintptr) { n, _ = unix.Read(int(fd), rest) }) //nolint:errcheck // it fails if the pipe is empty
	_, err := to.Write(rest[:max(n, 0)])
	return errors.Join(err, to.Flush())
}

// endRelays passes on the rest of what the ended child has printed. It does not wait for processes that the job has
// left running, which may hold the pipes open.
func (c *child) endRelays() {
	for _, pipe := range c.pipes {
		pipe.SetReadDeadline(time.Now()) //nolint:errcheck // it fails if the relay has ended
	}
	c.relays.Wait()
}
