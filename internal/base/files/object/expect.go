package object

import (
	"context"
	"slices"
	"sync"

	"fletch/internal/base/plan"
)

// Expect implements provider.Versioned.
func (s *store) Expect(ctx context.Context, ranges []plan.FileRange) context.Context {
	for i := range ranges {
		if r := &ranges[i]; r.Length < r.Size {
			s.shared.expect(ctx, r)
		}
	}
	if len(ranges) < 2 {
		return ctx
	}
	e := &expected{store: s, ctx: ctx, ranges: ranges}
	context.AfterFunc(ctx, e.close)
	return context.WithValue(ctx, expectedKey{s}, e)
}

type expectedKey struct{ *store }

// maxExpected is how many files are read ahead of the current one.
const maxExpected = 128

// expected are the ranges that a task will open. While it reads one, the beginnings of the next ones are read, and small ones as a whole.
type expected struct {
	store *store
	ctx   context.Context //nolint:containedctx // that of the task

	mu     sync.Mutex
	ranges []plan.FileRange // not yet opened
	files  []*source        // of the first of them
	closed bool
}

// open opens a range.
func (e *expected) open(ctx context.Context, r plan.FileRange) (*source, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	i := slices.Index(e.ranges, r)
	if i < 0 || e.closed { // such as a second look at a file
		return e.store.openRange(ctx, r)
	}
	passed := min(i, len(e.files)) // the reader does not want these files
	closeAll(e.files[:passed])
	e.ranges, e.files = e.ranges[i+1:], e.files[passed:]
	var f *source
	if len(e.files) > 0 {
		f, e.files = e.files[0], e.files[1:]
	} else {
		var err error
		if f, err = e.store.openRange(e.ctx, r); err != nil {
			return nil, err
		}
	}
	f.begin(windowBytes())
	room := windowBytes()
	for _, f := range e.files {
		room -= f.begin(0)
	}
	for len(e.files) < min(len(e.ranges), maxExpected) && room > 0 {
		next, err := e.store.openRange(e.ctx, e.ranges[len(e.files)])
		if err != nil {
			break // opening it returns the error again
		}
		bytes := next.begin(max(room, blockBytes))
		if bytes == 0 && next.in.Size > 0 {
			next.Close() //nolint:errcheck // it always succeeds
			break
		}
		e.files, room = append(e.files, next), room-bytes
	}
	return f, nil
}

// close ends the requests for files that were not opened.
func (e *expected) close() {
	e.mu.Lock()
	defer e.mu.Unlock()
	closeAll(e.files)
	e.files, e.closed = nil, true
}

func closeAll(files []*source) {
	for _, f := range files {
		f.Close() //nolint:errcheck // it always succeeds
	}
}
