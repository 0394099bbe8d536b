package csvio

import (
	"sync"

	"fletch/format/internal/input"
	"fletch/internal/base/data/bufpool"
)

// peeked keeps adjacent bytes of the current file that were read in advance, until they are read again. It is the memory of a reader, so that
// they give way to anything that the reader has to wait for. It is safe for concurrent use.
type peeked struct {
	input.Memory
	mu struct {
		sync.Mutex
		chunks     [][]byte
		start, end int64 // their offsets in the file
		stopped    bool  // the reader has been short of memory in this range
	}
}

// Hold implements input.Memory.
func (p *peeked) Hold(n int64) error {
	p.mu.Lock()
	p.mu.stopped = true
	p.dropLocked(p.mu.end)
	p.mu.Unlock()
	return p.Memory.Hold(n)
}

// add returns a chunk that the caller fills with the n bytes at an offset, or nil if they can't be kept.
func (p *peeked) add(at int64, n int) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.mu.chunks) == 0 {
		p.mu.start, p.mu.end = at, at
	}
	if p.mu.stopped || at != p.mu.end || !p.TryHold(int64(n)) {
		return nil
	}
	chunk := bufpool.Unzeroed(n)
	p.mu.chunks, p.mu.end = append(p.mu.chunks, chunk), at+int64(n)
	return chunk
}

// read copies what it has of the bytes at an offset, and releases the chunks before them.
func (p *peeked) read(to []byte, at int64) (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dropLocked(at); at < p.mu.start {
		return 0
	}
	skip := at - p.mu.start
	for _, chunk := range p.mu.chunks {
		n, skip = n+copy(to[n:], chunk[skip:]), 0
	}
	return n
}

// clear releases all chunks, for the next range.
func (p *peeked) clear() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mu.stopped = false
	p.dropLocked(p.mu.end)
}

// dropLocked releases the chunks that end at or before an offset.
func (p *peeked) dropLocked(to int64) {
	for len(p.mu.chunks) > 0 && p.mu.start+int64(len(p.mu.chunks[0])) <= to {
		n := int64(len(p.mu.chunks[0]))
		p.mu.chunks[0] = nil
		p.mu.chunks, p.mu.start = p.mu.chunks[1:], p.mu.start+n
		p.Drop(n)
	}
}

// peekedFile is a file of which some bytes were read in advance.
type peekedFile struct {
	*input.File
	peeked *peeked
}

// peek reads n bytes and keeps them. It returns none if they can't be kept.
func (f *peekedFile) peek(n int) ([]byte, error) {
	chunk := f.peeked.add(f.Pos(), n)
	if chunk == nil {
		return nil, nil
	}
	_, _, err := f.File.Fill(chunk)
	return chunk, err
}

// Fill is like input.File.Fill.
func (f *peekedFile) Fill(p []byte) (n int, eof bool, err error) {
	if n = f.peeked.read(p, f.Pos()); n > 0 {
		f.SkipTo(f.Pos() + int64(n))
	}
	if n == len(p) {
		return n, f.Pos() == f.Size(), nil
	}
	more, eof, err := f.File.Fill(p[n:])
	return n + more, eof, err
}

// Close also releases the bytes.
func (f *peekedFile) Close() error {
	f.peeked.clear()
	return f.File.Close()
}
