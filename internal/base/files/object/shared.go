package object

import (
	"context"
	"slices"
	"sync"

	"fletch/internal/base/plan"
)

// maxShared is how many blocks a store shares, which bounds the search for one.
const maxShared = 4096

// shared holds bytes that several tasks of the process need, such as those of a Parquet row group that they divide. It keeps them while a
// task of their object runs or waits for a core, in at most half of the memory for reading ahead.
type shared struct {
	mu    sync.Mutex
	tasks map[identity]int
	cache
}

// expect counts a task as a reader of a range until its context ends.
func (s *shared) expect(ctx context.Context, r *plan.FileRange) {
	id := identityOf(r)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tasks[id]++
	context.AfterFunc(ctx, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.tasks[id]--; s.tasks[id] > 0 {
			return
		}
		delete(s.tasks, id)
		for i, k := range slices.Backward(s.kept) {
			if k.identity == id {
				s.remove(i)
			}
		}
	})
}

// blocks returns blocks for the bytes from at to end, or nil if there is no memory for them. It fetches those that no other task has
// requested. The caller releases them.
func (s *shared) blocks(f *source, at, end int64) (blocks []*block) {
	s.mu.Lock()
	defer s.mu.Unlock()
	id := identityOf(&f.in)
	for at < end {
		b, next := s.find(id, at)
		if b != nil {
			blocks, at = append(blocks, b.hold()), b.end()
			continue
		}
		next = min(next, end)
		s.trim(maxShared-1, aheadBytes()/2-(next-at))
		missing := f.request(at, next)
		if missing == nil {
			releaseAll(blocks)
			return nil
		}
		for _, b := range missing {
			if s.tasks[id] > 1 {
				s.add(id, b)
			}
		}
		blocks, at = append(blocks, missing...), next
	}
	return blocks
}

// find returns the block with a byte. If there is none, it returns where the next one begins, or the object's size.
func (s *shared) find(id identity, at int64) (_ *block, next int64) {
	next = id.size
	for _, k := range s.kept {
		switch {
		case k.end() <= at || k.at >= next || k.identity != id || k.failed():
		case k.at <= at:
			return k.block, 0
		default:
			next = k.at
		}
	}
	return nil, next
}

// Share says that other tasks probably read some bytes too.
func (f *source) Share(at, n int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.common = append(f.common, extent{at, at + n})
}

type extent struct{ from, to int64 }

func (f *source) isCommon(at int64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.isCommonLocked(at, at+1)
}

// isCommonLocked reports whether other tasks probably read some of the bytes. They do with text beyond a range, because the tasks of a
// CSV file without quotes all look far ahead for one. They also look around their ranges, which matters if these are short.
func (f *source) isCommonLocked(at, end int64) bool {
	if f.shared == nil || !f.in.HasVersion() {
		return false
	}
	if !f.in.Blocks {
		return 0 < f.in.Length && f.in.Length < f.in.Size && (f.in.Length <= blockBytes || at >= f.end())
	}
	return slices.ContainsFunc(f.common, func(e extent) bool { return e.from < end && at < e.to })
}
