package saved

import (
	"context"
	"fmt"
	"io"
	"iter"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
)

// maxAhead is the most segments that a Reader loads at once.
const maxAhead = 8

// Reader reads saved results. It finds all that were saved before it began, even while they are merged. One goroutine may use it at a time.
type Reader struct {
	store  *Store
	ctx    context.Context
	cancel context.CancelFunc
	wanted func(segment) bool

	level  int                           // to list next
	listed func() (segment, error, bool) // pulls from the listing of the current level
	stop   func()                        // ends that listing
	held   *segment                      // listed, but too large to load beside those ahead

	ahead   []*load
	bytes   int            // of ahead
	batches []arrow.Record // of the current segment
	err     error          // sticky
}

// Read returns a Reader of the segments that overlap the task's range, and whose range of key prefixes is wanted. The caller closes it.
func (s *Store) Read(ctx context.Context, wanted func(first, last uint64) bool) exec.SavedReader {
	r := &Reader{store: s, wanted: func(p segment) bool { return s.overlaps(p.first, p.last) && wanted(p.first, p.last) }}
	r.ctx, r.cancel = context.WithCancel(ctx)
	r.nextLevel()
	return r
}

// Next returns a batch of about 1 MiB at most, or of one row, and io.EOF after the last one. Its memory is never reused. It may have rows
// outside the range, and a key may come more than once.
func (r *Reader) Next() (arrow.Record, error) {
	for len(r.batches) == 0 && r.err == nil {
		if r.err = r.nextSegment(); r.err != nil && r.err != io.EOF { //nolint:errorlint // only nextSegment's own
			r.err = fmt.Errorf("read saved results: %w", r.err)
		}
	}
	if r.err != nil {
		return nil, r.err
	}
	rec := r.batches[0]
	r.batches = slices.Delete(r.batches, 0, 1)
	return rec, nil
}

func (r *Reader) nextSegment() (err error) {
	if err := r.loadAhead(); err != nil {
		return err
	}
	switch {
	case len(r.ahead) > 0:
		l := r.ahead[0]
		r.ahead, r.bytes = slices.Delete(r.ahead, 0, 1), r.bytes-l.bytes
		r.batches, err = r.store.finishLoad(r.ctx, l)
	case r.level > topLevel:
		return io.EOF
	default: // Only now: the rows of a segment that was gone are in a higher level, which an earlier listing might not show.
		r.nextLevel()
	}
	return err
}

func (r *Reader) nextLevel() {
	r.listed, r.stop = iter.Pull2(r.store.list(r.ctx, levelPrefix(r.level), r.wanted))
	r.level++
}

// loadAhead starts to load as many segments of the current level as fit, and at least one if there is any.
func (r *Reader) loadAhead() error {
	for len(r.ahead) < maxAhead {
		if r.held == nil {
			p, err, ok := r.listed()
			if !ok || err != nil {
				return err
			}
			r.held = &p
		}
		if len(r.ahead) > 0 && r.bytes+r.held.bytes > 2*max(r.store.cfg.SegmentBytes, batchBytes) {
			break
		}
		r.ahead, r.bytes, r.held = append(r.ahead, r.store.startLoad(r.ctx, *r.held)), r.bytes+r.held.bytes, nil
	}
	return r.ctx.Err()
}

// Close stops reading, and waits for the Reader's goroutines.
func (r *Reader) Close() {
	abandon(r.cancel, r.ahead)
	r.stop()
}
