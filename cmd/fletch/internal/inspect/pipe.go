package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"golang.org/x/term"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/units"
	"fletch/internal/driver/probe"
)

// The readers need a file, and a pipe may never end. So its beginning is copied to a spool, which is examined as a
// job's standard input. If that has too few records, the spool grows and is examined again.
const (
	firstSpoolBytes = 2 * sampleBytes
	maxSpoolBytes   = 1 << 30
	// minPipeRecords is how many records a slow pipe must deliver for a schema.
	minPipeRecords = 10
)

// IsPipe reports whether a pattern names standard input, or a pipe.
func IsPipe(pattern string) bool {
	info, err := os.Stat(pattern)
	return isStdin(pattern) || err == nil && info.Mode()&fs.ModeNamedPipe != 0
}

func isStdin(pattern string) bool {
	return pattern == plan.Stdio || pattern == "/dev/stdin" || pattern == "/dev/fd/0"
}

// openPipe is Open for a pattern that IsPipe.
func openPipe(ctx context.Context, pattern string, config Config) (*Input, error) {
	blank := Input{Pattern: pattern, config: config, piped: true}
	switch {
	case config.impliesTable() || config.Checkpoint != "":
		return nil, errors.New("a table or a checkpoint can't be read from a pipe: name its directory")
	case !isStdin(pattern):
		return readNamedPipe(ctx, blank)
	case term.IsTerminal(int(os.Stdin.Fd())):
		return nil, errors.New("standard input is a terminal: pipe the data into the command, or name a file")
	case isWholeFile(os.Stdin):
		provider.SetStdin(os.Stdin)
		return &blank, blank.examineFiles(ctx)
	}
	return readPipe(ctx, blank, os.Stdin)
}

// isWholeFile reports whether f is a regular file of which nothing has been read. Those of /proc claim to be empty.
func isWholeFile(f *os.File) bool {
	info, statErr := f.Stat()
	offset, err := f.Seek(0, io.SeekCurrent)
	return cmp.Or(statErr, err) == nil && info.Mode().IsRegular() && info.Size() > 0 && offset == 0
}

func readNamedPipe(ctx context.Context, blank Input) (*Input, error) {
	select {
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case opened := <-inBackground(func() (*os.File, error) { return os.Open(blank.Pattern) }): // waits for a writer
		if opened.err != nil {
			return nil, opened.err
		}
		defer opened.value.Close()
		return readPipe(ctx, blank, opened.value)
	}
}

// readPipe examines as much of a pipe as is necessary. The spool remains the standard input of package provider.
func readPipe(ctx context.Context, blank Input, pipe io.Reader) (*Input, error) {
	s, err := newSpool(pipe)
	if err != nil {
		return nil, err
	}
	provider.SetStdin(s.file)
	for s.size < maxSpoolBytes {
		if err := s.fill(ctx, min(max(2*s.size, firstSpoolBytes), maxSpoolBytes)); err != nil {
			return nil, err
		}
		in := blank
		in.unended = !s.ended
		err := in.examineFiles(ctx)
		if s.ended || err != nil && !in.mayNeedMore(err) {
			return &in, err
		}
		if err == nil && in.hasEnough(ctx) {
			in.Estimated = true
			return &in, nil
		}
	}
	return nil, fmt.Errorf("the first %s of the pipe have too few records, or lack the footer of Parquet or Arrow: "+
		"save the data to a file, and name that", units.Memory(maxSpoolBytes))
}

// mayNeedMore reports whether more of the pipe may make an error of its examination disappear.
func (in *Input) mayNeedMore(err error) bool {
	if in.Format == Parquet || in.Format == Arrow {
		return exec.DamageOf(err) != nil
	}
	return fault.ClassOf(err) != fault.Permanent && in.Bytes <= probe.MaxLine
}

// hasEnough reports whether the spool has the records to show, or an error that ends them.
func (in *Input) hasEnough(ctx context.Context) bool {
	want := cmp.Or(in.config.Records, minPipeRecords)
	if in.Rows >= int64(want) {
		return true
	}
	records, _, err := in.Head(ctx, want)
	return len(records) == want || err != nil
}

// isSpoolEnd reports whether a reader's error only means that the rest of the pipe was not copied.
func (in *Input) isSpoolEnd(err error) bool {
	return in.unended && errors.Is(err, io.ErrUnexpectedEOF)
}

// JobPattern returns the pattern with which a job reads the input.
func (in *Input) JobPattern() string {
	if in.piped {
		return plan.Stdio
	}
	return in.Pattern
}
