package object

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"sync"

	"fletch/fault"
	"fletch/internal/base/files/object/retry"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// Open implements provider.Provider.
func (s *store) Open(ctx context.Context, name string) (provider.File, error) {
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

// OpenRange implements provider.Versioned. It sends no request before something is read, unless the range was expected.
func (s *store) OpenRange(ctx context.Context, r plan.FileRange) (provider.File, error) {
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
	f := newSource(ctx, c, n.key, version, r)
	f.ends, f.shared, f.prefetches = &s.ends, &s.shared, s.prefetches
	return f, nil
}

const (
	// longRead is how much a read outside the range has to ask for, so that the next one may follow there. Shorter ones look at a header.
	longRead = 64 << 10
	// overrunBytes is read ahead after a range, to complete its last record.
	overrunBytes = 32 << 10
	// behindBytes is read before a range, where its reader looks for the end of the previous record.
	behindBytes = 1 << 10
)

// source is an open object in one version.
//
// Where it is read from front to back, it reads ahead: several requests run at the same time, each for some blocks of the window, which
// begins at the place of the last read. Other reads ask for exactly the bytes that are wanted: a format that reads in blocks knows
// what it needs, and calls Prefetch. If there is no memory for a window, all reads do that.
type source struct {
	ctx          context.Context //nolint:containedctx // that of the task, which ends with Close
	cancel       context.CancelFunc
	client       Getter
	key, version string
	in           plan.FileRange
	ends         *ends         // nil: they are not shared with other tasks
	shared       *shared       // nil: nor are other bytes
	prefetches   chan struct{} // that of the store; nil: there is no limit
	requests     sync.WaitGroup

	mu     sync.Mutex
	kept   []*block // outside the window: the ends of the file, and what is prefetched
	tail   int64    // how many of the last bytes are kept; all of a small object
	window []*block // one after the other
	next   int64    // the end of the window
	last   int64    // where the last long read ended that was not in the window
	common []extent // see Share
	closed bool
}

func newSource(ctx context.Context, c Getter, key, version string, in plan.FileRange) *source {
	f := &source{client: c, key: key, version: version, in: in, last: -1}
	f.ctx, f.cancel = context.WithCancel(retry.Reached(ctx)) // the store has told the version
	return f
}

// Size implements provider.File.
func (f *source) Size() int64 { return f.in.Size }

// ReadAt implements io.ReaderAt.
func (f *source) ReadAt(p []byte, at int64) (n int, err error) {
	if at < 0 {
		return 0, fmt.Errorf("%s: read at %d", f.in.Path, at)
	}
	want := int(max(min(int64(len(p)), f.in.Size-at), 0))
	var release func()
	for n < want && err == nil {
		var got int
		b := f.block(at + int64(n))
		if b == nil && release == nil && f.isCommon(at+int64(n)) { // another task may have the bytes, or need them
			if release = f.Prefetch(at+int64(n), int64(want-n)); release != nil {
				continue
			}
		}
		if b != nil {
			if got, err = b.read(f.ctx, p[n:want], at+int64(n)); err != nil && f.ctx.Err() == nil && b.abandoned {
				f.discard(b)
				err = nil
			}
			b.release()
		} else {
			end := f.before(at+int64(n), at+int64(want))
			got, err = io.ReadFull(f.body(at+int64(n), end), p[n:end-at])
			if got >= longRead {
				f.mu.Lock()
				f.last = at + int64(n+got)
				f.mu.Unlock()
			}
		}
		n += got
	}
	if release != nil {
		release()
	}
	if err == nil && n < len(p) {
		return n, io.EOF
	}
	return n, Failed(err)
}

// discard forgets a block whose request another task has abandoned.
func (f *source) discard(b *block) {
	f.forget(b)
	f.mu.Lock()
	defer f.mu.Unlock()
	if slices.Contains(f.window, b) {
		f.drop(len(f.window))
	}
}

// block returns the block with a byte, or nil if the byte is not read ahead. The caller releases it.
func (f *source) block(at int64) *block {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed || f.in.Length == 0 && !f.in.Blocks { // an empty range has nothing to read ahead, except a footer
		return nil
	}
	if size := f.in.Size; size <= wholeBytes || f.in.Blocks && at >= size-tailBytes(size) || at == 0 && (f.in.Blocks || f.in.Offset > 0) {
		f.beginLocked(blockBytes) // a reader that looks at the header waits for both requests at once
	}
	isKept := func(b *block) bool { return b.has(at) }
	if at == 0 && f.in.Offset > headBytes && !slices.ContainsFunc(f.kept, isKept) {
		f.keep(0, headBytes)
	}
	if i := slices.IndexFunc(f.kept, isKept); i >= 0 {
		return f.kept[i].hold()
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
	if at < f.in.Offset+blockBytes {
		f.extend(windowBytes())
	} else { // the task computes, and tasks that wait must not slow it down
		f.extend(partOf(aheadBytes()))
	}
	if len(f.window) == 0 {
		return nil
	}
	return f.window[0].hold()
}

// before returns where a read of its own ends: at the window, if that begins within it.
func (f *source) before(at, end int64) int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.window) > 0 && at < f.window[0].at {
		return min(end, f.window[0].at)
	}
	return end
}

// end is where reading from front to back will probably end.
func (f *source) end() int64 { return min(f.in.Offset+f.in.Length+overrunBytes, f.in.Size) }

// extend begins to read what follows the window, until it has a number of bytes or memory is short.
func (f *source) extend(most int64) {
	begin := f.next
	if len(f.window) > 0 {
		begin = f.window[0].at
	}
	stride := max(most/4, blockBytes)
	for end := min(begin+most, f.end()); f.next < end && (end-f.next >= stride || end == f.end() || len(f.window) == 0); {
		var blocks []*block
		if to := min(f.next+stride, end); f.isCommonLocked(f.next, to) {
			blocks = f.shared.blocks(f, f.next, to)
		} else if blocks = newBlocks(f.next, to); len(blocks) > 0 {
			f.fetch(blocks...)
		}
		if len(blocks) == 0 {
			return
		}
		f.window, f.next = append(f.window, blocks...), blocks[len(blocks)-1].end()
	}
}

// drop removes the first blocks of the window.
func (f *source) drop(n int) {
	releaseAll(f.window[:n])
	f.window = f.window[n:]
}

// Close waits until no request is left.
func (f *source) Close() error {
	f.cancel()
	f.mu.Lock()
	f.drop(len(f.window))
	releaseAll(f.kept)
	f.kept, f.closed = nil, true
	f.mu.Unlock()
	f.requests.Wait()
	return nil
}

// explain says what to do about an error of the client.
func (f *source) explain(err error) error {
	switch {
	case errors.Is(err, ErrChanged):
		return provider.Replaced(f.in.Path)
	case errors.Is(err, ErrNotFound) && f.version == "": // it was never listed: the metadata of a table names it
		return fault.WithClass(fault.User, fmt.Errorf("input %s: %w", f.in.Path, fs.ErrNotExist))
	case errors.Is(err, ErrNotFound):
		return fault.WithClass(fault.User, fmt.Errorf("input %s was removed while the job ran: run the job again", f.in.Path))
	}
	return err
}

// Getter is the read-only subset of Client.
type Getter interface {
	Get(ctx context.Context, key, version string, offset, length int64) (io.ReadCloser, error)
}

// ReadAhead returns a file that reads its ranges through g, with the same prefetching as an object of a store.
func ReadAhead(ctx context.Context, g Getter, version string, in plan.FileRange) provider.File {
	return newSource(ctx, g, in.Path, version, in)
}

// Failed wraps the error of an incomplete read. The result matches neither io.EOF nor io.ErrUnexpectedEOF. A closed
// connection causes these, and formats would take them for the end of the file.
func Failed(err error) error {
	if err == nil {
		return nil
	}
	return &failed{err}
}

// failed has no Unwrap, which would expose the whole chain.
type failed struct{ error }

func (e *failed) Is(target error) bool {
	return target != io.EOF && target != io.ErrUnexpectedEOF && errors.Is(e.error, target)
}

func (e *failed) As(target any) bool { return errors.As(e.error, target) }
