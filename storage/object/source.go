package object

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"fletch/engine/plan"
	"fletch/fault"
	"fletch/storage"
	"fletch/storage/object/retry"
)

// Open implements storage.Provider.
func (s *store) Open(ctx context.Context, name string) (storage.File, error) {
	n, c, err := s.locate(ctx, name)
	if err != nil {
		return nil, err
	}
	o, err := c.Stat(ctx, n.key)
	if err != nil {
		return nil, fmt.Errorf("input %v: %w", n, err)
	}
	return newSource(ctx, c, n.key, o.Version, plan.FileRange{Path: n.String(), Length: o.Size, Size: o.Size}), nil
}

// OpenRange implements storage.Versioned. It sends no request before something is read, unless the range was expected.
func (s *store) OpenRange(ctx context.Context, r plan.FileRange) (storage.File, error) {
	open := s.openRange
	if e, ok := ctx.Value(expectedKey{s}).(*expected); ok {
		open = e.open
	}
	f, err := open(ctx, r)
	if err != nil {
		return nil, err // not a nil *source
	}
	return f, nil
}

func (s *store) openRange(ctx context.Context, r plan.FileRange) (*source, error) {
	n, version, err := listed(r.Path, r.Stamp)
	if err != nil {
		return nil, err
	}
	c, err := s.client(ctx, n)
	if err != nil {
		return nil, err
	}
	return newSource(ctx, c, n.key, version, r), nil
}

const (
	// wholeBytes is the size up to which an object is read at once, whatever part of it is wanted.
	wholeBytes = 512 << 10
	// tailBytes is read ahead of a file that is read in blocks. Its footer is there.
	tailBytes = 64 << 10
	// longRead is how much a read outside the range has to ask for, so that the next one may follow there. Shorter ones look at a header.
	longRead = 64 << 10
	// overrunBytes is read ahead after a range, to complete its last record.
	overrunBytes = 32 << 10
)

// source is an open object in one version.
//
// Where it is read from front to back, it reads ahead: several requests run at the same time, each for some blocks of the window, which
// begins at the place of the last read. Other reads ask for exactly the bytes that are wanted: a format that reads in blocks reads
// ahead by itself, and knows what it needs. If there is no memory for a window, all reads do that.
type source struct {
	ctx          context.Context //nolint:containedctx // that of the task, which ends with Close
	cancel       context.CancelFunc
	client       Getter
	key, version string
	in           plan.FileRange
	requests     sync.WaitGroup

	mu     sync.Mutex
	kept   *block   // until the file is closed: the whole of a small object, or the end of another one
	window []*block // one after the other
	next   int64    // the end of the window
	last   int64    // where the last long read ended that was not in the window
	closed bool
}

func newSource(ctx context.Context, c Getter, key, version string, in plan.FileRange) *source {
	f := &source{client: c, key: key, version: version, in: in, last: -1}
	f.ctx, f.cancel = context.WithCancel(retry.Reached(ctx)) // the store has told the version
	return f
}

// Size implements storage.File.
func (f *source) Size() int64 { return f.in.Size }

// ReadAt implements io.ReaderAt.
func (f *source) ReadAt(p []byte, at int64) (n int, err error) {
	if at < 0 {
		return 0, fmt.Errorf("%s: read at %d", f.in.Path, at)
	}
	want := int(max(min(int64(len(p)), f.in.Size-at), 0))
	for n < want && err == nil {
		var got int
		if b := f.block(at + int64(n)); b != nil {
			got, err = b.read(p[n:want], at+int64(n))
			b.release()
		} else {
			got, err = io.ReadFull(f.body(at+int64(n), at+int64(want)), p[n:want])
			if got >= longRead {
				f.mu.Lock()
				f.last = at + int64(n+got)
				f.mu.Unlock()
			}
		}
		n += got
	}
	if err == nil && n < len(p) {
		return n, io.EOF
	}
	return n, Failed(err)
}

// block returns the block with a byte, or nil if the byte is not read ahead. The caller releases it.
func (f *source) block(at int64) *block {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil
	}
	if f.kept == nil && f.in.Size <= wholeBytes {
		f.keep(0)
	}
	if f.kept != nil && f.kept.has(at) {
		return f.kept.hold()
	}
	if len(f.window) == 0 || at < f.window[0].at || at >= f.next {
		begins := at == f.last || at == f.in.Offset || at == f.in.Offset-1
		if f.in.Blocks || !begins || at >= f.end() {
			return nil
		}
		f.drop(len(f.window))
		f.next = at
	}
	passed := 0
	for passed < len(f.window) && !f.window[passed].has(at) {
		passed++
	}
	f.drop(passed)
	f.extend(windowBytes())
	if len(f.window) == 0 {
		return nil
	}
	return f.window[0].hold()
}

// end is where reading from front to back will probably end.
func (f *source) end() int64 { return min(f.in.Offset+f.in.Length+overrunBytes, f.in.Size) }

// keep reads the file from an offset to its end, and keeps that. It does nothing if there is no memory.
func (f *source) keep(from int64) {
	if b := newBlock(from, int(f.in.Size-from)); b != nil {
		f.kept = b
		f.fetch(b)
	}
}

// extend begins to read what follows the window, until it has a number of bytes or memory is short.
func (f *source) extend(most int64) {
	begin := f.next
	if len(f.window) > 0 {
		begin = f.window[0].at
	}
	stride := max(most/4, blockBytes)
	for end := min(begin+most, f.end()); f.next < end && (end-f.next >= stride || end == f.end() || len(f.window) == 0); {
		var blocks []*block
		for to := min(f.next+stride, end); f.next < to; {
			b := newBlock(f.next, int(min(to-f.next, blockBytes)))
			if b == nil {
				break
			}
			blocks = append(blocks, b)
			f.next += int64(len(b.data))
		}
		if len(blocks) == 0 {
			return
		}
		f.window = append(f.window, blocks...)
		f.fetch(blocks...)
	}
}

// fetch reads blocks that follow each other, by one request.
func (f *source) fetch(blocks ...*block) {
	last := blocks[len(blocks)-1]
	for _, b := range blocks {
		b.hold()
	}
	f.requests.Go(func() {
		body := f.body(blocks[0].at, last.at+int64(len(last.data)))
		defer body.close()
		var err error
		for _, b := range blocks {
			if err == nil {
				_, err = io.ReadFull(body, b.data)
			}
			b.err = err
			close(b.done)
			b.release()
		}
	})
}

// drop removes the first blocks of the window.
func (f *source) drop(n int) {
	for _, b := range f.window[:n] {
		b.release()
	}
	f.window = f.window[n:]
}

// Close waits until no request is left.
func (f *source) Close() error {
	f.cancel()
	f.mu.Lock()
	f.drop(len(f.window))
	if f.kept != nil {
		f.kept.release()
		f.kept = nil
	}
	f.closed = true
	f.mu.Unlock()
	f.requests.Wait()
	return nil
}

// explain says what to do about an error of the client.
func (f *source) explain(err error) error {
	switch {
	case errors.Is(err, ErrChanged):
		return storage.Replaced(f.in.Path)
	case errors.Is(err, ErrNotFound):
		return fault.WithClass(fault.User, fmt.Errorf("input %s was removed while the job ran: run the job again", f.in.Path))
	}
	return err
}
