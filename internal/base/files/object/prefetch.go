package object

import (
	"context"
	"io"
	"slices"
)

const (
	// wholeBytes is the size up to which an object is read at once, whatever part of it is wanted.
	wholeBytes = 512 << 10
	// headBytes is read from the beginning of a file for the ranges that begin later. Its header is there.
	headBytes = 64 << 10
	// maxPrefetches is how many requests to a store read ahead at a time. More would not find an open connection, and stores throttle them.
	maxPrefetches = 256
)

// tailBytes returns how much is read from the end of a file that is read in blocks. Its footer and indexes are there, and grow with it.
func tailBytes(size int64) int64 { return min(max(size/512, 64<<10), blockBytes) }

// Window returns how much a task should prefetch. Package format/internal/input has the contracts of the exported methods of a source.
func (*source) Window() int64 { return windowBytes() }

// Prefetch starts to read some bytes, and keeps them until release is called.
func (f *source) Prefetch(at, n int64) (release func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.in.Blocks && !f.closed {
		f.beginLocked(0) // the bytes may be in the tail, which another task has fetched
	}
	end := min(at+n, f.in.Size-f.tail)
	if at >= end || f.closed {
		return func() {}
	}
	var blocks []*block
	if f.isCommonLocked(at, end) {
		blocks = f.shared.blocks(f, at, end)
	} else {
		blocks = f.request(at, end)
	}
	if blocks == nil {
		return nil
	}
	f.kept = append(f.kept, blocks...)
	return func() { f.forget(blocks...) }
}

// request starts to read the bytes from at to end, and returns their blocks. It returns nil unless there is memory for all of them.
func (f *source) request(at, end int64) []*block {
	blocks := newBlocks(at, end)
	if len(blocks) == 0 || blocks[len(blocks)-1].end() < end {
		releaseAll(blocks)
		return nil
	}
	f.fetch(blocks...)
	return blocks
}

// forget releases those of some blocks that the file still keeps.
func (f *source) forget(blocks ...*block) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, b := range blocks {
		if i := slices.Index(f.kept, b); i >= 0 {
			f.kept = slices.Delete(f.kept, i, i+1)
			b.release()
		}
	}
}

// begin begins to read what is wanted first, but of a text at most a number of bytes. It returns how much the file has read ahead, which
// is zero if there is no memory.
func (f *source) begin(most int64) int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.beginLocked(most)
}

func (f *source) beginLocked(most int64) int64 {
	switch size := f.in.Size; {
	case f.tail > 0 || len(f.window) > 0 || size == 0:
	case size <= wholeBytes:
		f.tail = f.keep(0, size)
	case f.in.Blocks:
		f.tail = f.keep(size-tailBytes(size), tailBytes(size))
	default:
		f.next = max(f.in.Offset-behindBytes, 0)
		f.extend(most)
	}
	if len(f.window) > 0 {
		return f.next - f.window[0].at
	}
	return f.tail
}

// keep reads n bytes at one end of the file, and keeps them until the file is closed. It returns n, or zero if there is no memory.
func (f *source) keep(at, n int64) int64 {
	b, isNew := f.ends.share(f, at, int(n))
	if b == nil {
		return 0
	}
	if f.kept = append(f.kept, b); isNew {
		f.fetch(b)
	}
	return n
}

// fetch reads blocks that follow each other, by one request.
func (f *source) fetch(blocks ...*block) {
	for _, b := range blocks {
		b.hold()
	}
	f.requests.Go(func() {
		if f.prefetches != nil {
			select {
			case f.prefetches <- struct{}{}:
				defer func() { <-f.prefetches }()
			case <-f.ctx.Done():
			}
		}
		body := f.body(blocks[0].at, blocks[len(blocks)-1].end())
		defer body.close()
		err := context.Cause(f.ctx)
		for _, b := range blocks {
			if err == nil {
				_, err = io.ReadFull(body, b.data)
			}
			b.err, b.abandoned = err, err != nil && f.ctx.Err() != nil
			close(b.done)
			b.release()
		}
	})
}
