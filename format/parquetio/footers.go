package parquetio

import (
	"context"
	"errors"
	"sync"
	"weak"

	"fletch/format/internal/parquet"
	"fletch/internal/base/plan"
)

// footers lets the tasks of one source share the footers of the files that they divide. A footer has only the columns that this source needs.
// One task reads and decodes it, and the others wait. Each counts the footer towards its memory, and it is garbage once none uses it.
type footers struct {
	mu     sync.Mutex
	byFile map[plan.FileRange]*sharedFooter // by the file's path, size, stamp and detail
}

type sharedFooter struct {
	lock       chan struct{} // guards the other fields; capacity 1, never closed
	file       weak.Pointer[sharedFile]
	held, read int64 // bytes in memory, and bytes of the file
}

// sharedFile is what the tasks that have a file open share.
type sharedFile struct {
	footer *parquet.Footer
	pages  sharedPages
}

func newFooters() *footers { return &footers{byFile: map[plan.FileRange]*sharedFooter{}} }

func (s *footers) of(in plan.FileRange) *sharedFooter {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := plan.FileRange{Path: in.Path, Size: in.Size, Stamp: in.Stamp, Detail: in.Detail}
	if s.byFile[key] == nil {
		s.byFile[key] = &sharedFooter{lock: make(chan struct{}, 1)}
	}
	return s.byFile[key]
}

// shareFooter sets the footer if it can be shared. If it does not, the caller reads the footer, and finds what is wrong with it.
func (f *file) shareFooter(want func(*parquet.Footer) []int) error {
	if f.footers == nil || f.in.Length == f.in.Size || !f.in.HasVersion() {
		return nil
	}
	e, most, held := f.footers.of(f.in), int64(f.memory.share()/4), int64(0)
	// The task that others wait for must not wait for memory, which they may hold. So it takes the memory afterwards.
	if _, err := f.do(func() (_ []byte, err error) {
		select {
		case e.lock <- struct{}{}:
			defer func() { <-e.lock }()
		case <-f.ctx.Done():
			return nil, context.Cause(f.ctx)
		}
		if f.shared = e.file.Value(); f.shared != nil {
			want(f.shared.footer)
		} else if f.shared, err = e.fill(f, want, most); ofStorage(err) {
			return nil, err
		}
		if f.shared != nil {
			f.footer, held, f.read = f.shared.footer, e.held, e.read
		}
		return nil, nil
	}); err != nil {
		return err
	}
	return f.hold(held)
}

// fill reads a footer that needs at most so many bytes.
func (e *sharedFooter) fill(f *file, want func(*parquet.Footer) []int, most int64) (*sharedFile, error) {
	e.held, e.read = 0, 0
	footer, err := f.readFooter(func(at int64, n int) ([]byte, error) {
		e.read += int64(n)
		return f.fetch(at, n)
	}, want, func(n int64) error {
		if e.held += n; e.held > most {
			return errors.New("the footer is too large to be shared")
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	shared := &sharedFile{footer, sharedPages{byPlace: map[pagePlace]*pageSlot{}}}
	e.file = weak.Make(shared)
	return shared, nil
}
