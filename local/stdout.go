package local

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"fletch/engine"
	"fletch/fault"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/files/partfile"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/terminal"
	"fletch/internal/driver/render"
)

var (
	errClosedPipe = fmt.Errorf("the reader has closed standard output: %w", unix.EPIPE)
	errIncomplete = errors.New("standard output is incomplete")
)

// stdoutOutput is the output -. It keeps the parts of attempts in temporary files, and publishes the committed ones by printing them.
type stdoutOutput struct {
	ctx      context.Context // interrupts printing
	stdout   *os.File
	progress *render.Progress // nil if there is none
	dir      string           // of the parts; its owner removes it
}

func newStdoutOutput(ctx context.Context, config Config, suffix, dir string) (publish.Output, error) {
	o := &stdoutOutput{ctx: ctx, stdout: cmp.Or(config.stdout, os.Stdout), progress: config.progress, dir: dir}
	isBinary := slices.Contains([]string{".parquet", ".arrow", ".pb", ".gz", ".zst"}, filepath.Ext(suffix))
	if isBinary && isTerminal(o.stdout) {
		return nil, fault.Permanentf("standard output (-) is a terminal, which can't show %s data: redirect it to a file or a pipe", suffix)
	}
	return o, nil
}

func (o *stdoutOutput) Create(_ string, partition int) (*partfile.Writer, error) {
	f, err := os.CreateTemp(o.dir, "stdout-")
	if err != nil {
		return nil, err
	}
	return partfile.NewWriter(tempPart{f}, filepath.Base(f.Name()), partition), nil
}

// Publish prints the quarantine on standard error, and then the parts on standard output. Unlike that of other outputs, it is not atomic,
// and can't be repeated.
func (o *stdoutOutput) Publish(parts []plan.Part, quarantine ...plan.Part) error {
	if o.progress != nil {
		o.progress.Done() // the records may go to the same terminal
	}
	// Go ends the process if descriptor 1 is a closed pipe. For any other descriptor it returns an error.
	fd, err := unix.FcntlInt(o.stdout.Fd(), unix.F_DUPFD_CLOEXEC, 3)
	if err != nil {
		return fmt.Errorf("open standard output: %w", err)
	}
	out := os.NewFile(uintptr(fd), "standard output")
	err = abandonable(o.ctx, func() error {
		if err := o.copy(&wholeLines{to: terminal.JSON(os.Stderr)}, quarantine); err != nil {
			return err
		}
		return o.copy(out, parts)
	})
	switch err = errors.Join(err, out.Close()); {
	case err == nil:
		return nil
	case errors.Is(err, unix.EPIPE):
		return fault.WithClass(fault.Cancelled, errClosedPipe)
	case o.ctx.Err() != nil:
		return fault.WithClass(fault.Cancelled, fmt.Errorf("%w: %w", errIncomplete, err))
	}
	return fault.Permanentf("%w: %w", errIncomplete, err)
}

// wholeLines passes on each line once it is complete.
type wholeLines struct {
	to   io.Writer
	rest bytes.Buffer
}

func (w *wholeLines) Write(p []byte) (int, error) {
	w.rest.Write(p)
	_, err := w.to.Write(w.rest.Next(bytes.LastIndexByte(w.rest.Bytes(), '\n') + 1))
	return len(p), err
}

// ReadQuarantine implements publish.Output.
func (o *stdoutOutput) ReadQuarantine(_ context.Context, w io.Writer, p plan.Part) error {
	return o.copy(w, []plan.Part{p})
}

// copy writes the content of parts to w.
func (o *stdoutOutput) copy(w io.Writer, parts []plan.Part) error {
	for _, p := range parts {
		f, err := os.Open(filepath.Join(o.dir, p.Name))
		if err != nil {
			return err
		}
		sum := crc32.New(crc32.MakeTable(crc32.Castagnoli))
		n, err := io.Copy(io.MultiWriter(w, sum), f)
		if err := errors.Join(err, f.Close()); err != nil {
			return err
		}
		if n != p.Bytes || sum.Sum32() != p.CRC32C {
			return fmt.Errorf("the temporary file %s was damaged after it was written: run the job again", f.Name())
		}
	}
	return nil
}

func (*stdoutOutput) Abort() error { return nil }

// tempPart is a part that does not outlive the process, and so need not be synced.
type tempPart struct{ *os.File }

func (tempPart) Sync() error { return nil }

func (f tempPart) Remove() error {
	if err := os.Remove(f.Name()); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// writesStdout reports whether a job has the output -, and whether that is its only output.
func writesStdout(job *engine.Job) (writes, only bool) {
	sinks := 0
	for _, op := range job.Program() {
		if op.Sink != nil {
			sinks++
			writes = writes || op.WritesStdout()
		}
	}
	return writes, writes && sinks == 1
}

// untilPipeCloses returns a context that ends when nothing can receive the job's result, because its only output is a pipe without a reader.
// The caller must call stop.
func untilPipeCloses(ctx context.Context, job *engine.Job, config Config) (_ context.Context, stop func()) {
	if _, only := writesStdout(job); !only {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	stdout := []unix.PollFd{{Fd: int32(cmp.Or(config.stdout, os.Stdout).Fd())}}
	stopWatching := backoff.Every(ctx, progressEvery, func(context.Context) {
		if _, err := unix.Poll(stdout, 0); err == nil && stdout[0].Revents == unix.POLLERR { // a terminal that has hung up also has POLLHUP
			cancel(errClosedPipe)
		}
	})
	return ctx, func() {
		cancel(nil)
		stopWatching()
	}
}
