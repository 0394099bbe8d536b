package object

import (
	"context"
	"math"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
)

// blockBytes is the size of the blocks of a window.
const blockBytes = 1 << 20

// block is a part of a file that is read ahead.
type block struct {
	at   int64
	data []byte
	done chan struct{} // closed once data is read, or err is set
	err  error
	// abandoned says that err is no fault of the store: the file that sent the request was closed, or its task was cancelled.
	abandoned bool

	holders atomic.Int32 // the last one returns the memory
}

// newBlock returns a block with one holder, or nil if there is no memory for it.
func newBlock(at int64, size int) *block {
	if !ahead.take(int64(size)) {
		return nil
	}
	b := &block{at: at, done: make(chan struct{})}
	if size > blockBytes/2 && size <= blockBytes {
		b.data = buffers.Get().(*[blockBytes]byte)[:size]
	} else {
		b.data = make([]byte, size)
	}
	b.holders.Store(1)
	return b
}

// newBlocks returns blocks for the bytes from at to end, or for as many of them as there is memory for.
func newBlocks(at, end int64) (blocks []*block) {
	for ; at < end; at += blockBytes {
		b := newBlock(at, int(min(end-at, blockBytes)))
		if b == nil {
			break
		}
		blocks = append(blocks, b)
	}
	return blocks
}

var buffers = sync.Pool{New: func() any { return new([blockBytes]byte) }}

func (b *block) hold() *block {
	b.holders.Add(1)
	return b
}

func (b *block) release() {
	if b.holders.Add(-1) > 0 {
		return
	}
	ahead.give(int64(len(b.data)))
	if cap(b.data) == blockBytes {
		buffers.Put((*[blockBytes]byte)(b.data[:blockBytes]))
	}
}

func releaseAll(blocks []*block) {
	for _, b := range blocks {
		b.release()
	}
}

func (b *block) end() int64 { return b.at + int64(len(b.data)) }

func (b *block) has(at int64) bool { return b.at <= at && at < b.end() }

// failed reports whether the block's request has ended with an error.
func (b *block) failed() bool {
	select {
	case <-b.done:
		return b.err != nil
	default:
		return false
	}
}

// read waits for the block and copies what it has from an offset on.
func (b *block) read(ctx context.Context, p []byte, at int64) (int, error) {
	select {
	case <-b.done:
	case <-ctx.Done(): // the request may be that of another task
		return 0, context.Cause(ctx)
	}
	if b.err != nil {
		return 0, b.err
	}
	return copy(p, b.data[at-b.at:]), nil
}

// memory bounds what all files of the process read ahead.
type aheadMemory struct{ used atomic.Int64 }

var ahead aheadMemory

// take returns false if there is no memory for n more bytes.
func (m *aheadMemory) take(n int64) bool {
	if m.used.Add(n) <= aheadBytes() {
		return true
	}
	m.used.Add(-n)
	return false
}

func (m *aheadMemory) give(n int64) { m.used.Add(-n) }

// aheadBytes returns how much all files together may read ahead: a sixteenth of the memory that the process may use.
func aheadBytes() int64 {
	limit := debug.SetMemoryLimit(-1)
	if limit == math.MaxInt64 { // it has none
		return 64 << 20
	}
	return min(max(limit/16, 4<<20), 1<<30)
}

// windowBytes returns how much a task reads ahead: a part of the memory that is left. So a few tasks have large windows, and some memory
// remains when many wait for the store.
func windowBytes() int64 { return partOf(aheadBytes() - ahead.used.Load()) }

// partOf divides memory so that there is enough for two windows on each core.
func partOf(bytes int64) int64 {
	return min(max(bytes/int64(max(4, 2*runtime.GOMAXPROCS(0))), 2*blockBytes), 32<<20)
}
