package local

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"

	"golang.org/x/term"

	"fletch/fault"
	"fletch/internal/base/coord/outcome"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/steps"
)

// stdinUse lets only one job read standard input. A second one would silently find it empty.
var stdinUse struct {
	sync.Mutex          // held while a job reads standard input
	consumed   *os.File // the value of os.Stdin that a job has read
}

// openStdin makes standard input readable as a file if the job reads it. Tasks read their splits at any offset, and again after a failure, so
// a pipe is first copied to a temporary file, the spool. Closing p releases it.
func (p *prepared) openStdin(ctx context.Context) error {
	stages, err := p.steps.Stages()
	if err != nil || p.try.Finishes || !slices.ContainsFunc(stages, func(s plan.Stage) bool { return p.graph.Nodes[s.Root].ReadsStdin() }) {
		return err
	}
	if err := p.checkFiles(ctx, stages); err != nil {
		return err
	}
	errConsumed := fault.WithClass(fault.Permanent, errors.New("another job of this process has read standard input (-): copy it to a file that both jobs read"))
	if !stdinUse.TryLock() {
		return errConsumed
	}
	file, remove := os.Stdin, func() {}
	switch {
	case stdinUse.consumed == file:
		err = errConsumed
	case isWholeFile(file):
		stdinUse.consumed = file
		_, err = file.Seek(0, io.SeekEnd) // as if it had been read
	default:
		stdinUse.consumed = file
		file, remove, err = p.spool(ctx, file)
	}
	if err != nil {
		stdinUse.Unlock()
		return err
	}
	provider.SetStdin(file)
	p.closers = append(p.closers, func() {
		provider.SetStdin(nil)
		remove()
		stdinUse.Unlock()
	})
	return nil
}

// checkFiles finds a missing input or an existing output before standard input is consumed, which may take long and can't be repeated.
func (p *prepared) checkFiles(ctx context.Context, stages []plan.Stage) error {
	if err := p.steps.CheckEarlierRuns(ctx); err != nil || p.graph.Exclusive() { // then the outputs may be there already
		return err
	}
	others := plan.Graph{Job: p.graph.Job, Nodes: slices.Clone(p.graph.Nodes), Adopt: p.graph.Adopt, SplitBytes: p.graph.SplitBytes, Run: &plan.RunSpec{Lease: p.config.Lease}}
	for i := range others.Nodes {
		if n := &others.Nodes[i]; n.ReadsStdin() {
			source := *n.Source
			source.Patterns = slices.DeleteFunc(slices.Clone(source.Patterns), func(pattern string) bool { return pattern == plan.Stdio })
			n.Source = &source
		}
	}
	if _, err := jobinput.Splits(ctx, &others, stages); err != nil || p.config.Explain {
		return err
	}
	if p.graph.KeepsRecord() && p.config.Resume { // its outputs may be published
		return nil
	}
	others.Nodes = slices.DeleteFunc(others.Nodes, func(n plan.Node) bool { return !n.WritesFiles() })
	files := &steps.Job{ID: p.id, Graph: &others}
	p.ownFiles(ctx, files, "")
	return errors.Join(files.Begin(ctx), files.Cleanup(ctx, false, outcome.Tries{}))
}

// isWholeFile reports whether f is a regular file of which nothing has been read, as after < FILE. The files of /proc claim to be empty.
func isWholeFile(f *os.File) bool {
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return false
	}
	offset, err := f.Seek(0, io.SeekCurrent)
	return err == nil && offset == 0
}

// spool copies the rest of in to a file. The file has no name, so its data is gone when the process ends, even if it is killed.
func (p *prepared) spool(ctx context.Context, in *os.File) (_ *os.File, remove func(), err error) {
	dir, release, err := p.tempDir()
	if err != nil {
		return nil, nil, err
	}
	spool, err := os.CreateTemp(dir, "stdin-")
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("make a file for standard input: %w", err), release())
	}
	remove = func() { p.logLeftovers(dir, errors.Join(spool.Close(), release())) }
	if isTerminal(in) {
		p.config.Log.Info("reading standard input from the terminal: end it with Ctrl-D")
	}
	err = errors.Join(os.Remove(spool.Name()), abandonable(ctx, func() error {
		_, err := io.Copy(spool, struct{ io.Reader }{in}) // plain reads and writes, whose errors say which side has failed
		return err
	}))
	if err == nil {
		return spool, remove, nil
	}
	remove()
	switch {
	case ctx.Err() != nil:
		return nil, nil, fault.WithClass(fault.Cancelled, context.Cause(ctx))
	case fault.IsDiskFull(err):
		err = fmt.Errorf("%w: free space in %s, or choose another directory for intermediate data (--tmp)", err, p.config.TempDir)
	}
	return nil, nil, fault.Permanentf("copy standard input to a temporary file: %w", err)
}

// abandonable returns the result of copying, or the cause of ctx if that ends first. A read or write of a pipe or a terminal can't be
// interrupted, so copying then continues until that call returns. The caller closes the destination, which makes it stop there.
func abandonable(ctx context.Context, copying func() error) error {
	done := make(chan error, 1)
	go func() { done <- copying() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func isTerminal(f *os.File) bool { return term.IsTerminal(int(f.Fd())) }
