package object

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"sync"

	"golang.org/x/sys/unix"

	"fletch/internal/base/files/tempdir"
	"fletch/internal/base/sys/platform"
)

// firstChunk is the size of the first chunks of an object, in bytes.
const firstChunk = 8 << 20

// Chunks have one size for as long as possible, because some stores demand it, and larger ones need more memory or a temporary file. Then they
// grow, so that MaxChunks of them are more than the 5 TiB that the largest object may have.
const (
	growth   = 300        // each further chunk is larger than the one before by 1/growth
	maxChunk = 4000 << 20 // the limit of Azure, the lowest
)

// chunkBytes returns the size of the chunk that follows the bytes which an object already has.
func chunkBytes(before int64) int {
	return int(min(firstChunk+max(before-EqualChunks*firstChunk, 0)/growth, maxChunk))
}

// chunkMemory holds the chunks of all files that this process writes.
var chunkMemory = newChunks(chunkLimit)

// chunkLimit returns how much memory chunks may take: at most an eighth of the memory that the process may use, which the tasks' shares
// leave. Each core fills one chunk while five are uploaded, because it can write several times as fast as a connection carries.
func chunkLimit() int64 {
	cores := int64(max(4, runtime.GOMAXPROCS(0)))
	return min(cores*6*firstChunk, max(debug.SetMemoryLimit(-1)/8, firstChunk))
}

// chunks bounds the memory of chunks. If there is none left, and no upload will free any, a chunk is in a temporary file. So any number
// of files can be written at the same time, and none waits for another one's writer.
type chunks struct {
	limit func() int64
	free  sync.Pool // *chunk of the first size

	mu      sync.Mutex
	freed   *sync.Cond
	used    int64
	sending int
}

func newChunks(limit func() int64) *chunks {
	m := &chunks{limit: limit}
	m.freed = sync.NewCond(&m.mu)
	return m
}

// chunk is a part of an object.
type chunk struct {
	content []byte // its capacity is the size of a full chunk
	mapped  bool   // it is a file
	sending bool
}

func (p *chunk) isFull() bool { return len(p.content) == cap(p.content) }

// write adds as much as fits.
func (p *chunk) write(text []byte) int {
	n := min(len(text), cap(p.content)-len(p.content))
	p.content = append(p.content, text[:n]...)
	return n
}

// take returns an empty chunk.
func (m *chunks) take(size int) (*chunk, error) {
	if !m.reserve(int64(size)) {
		return mapChunk(size)
	}
	if p, ok := m.free.Get().(*chunk); ok && cap(p.content) == size {
		return p, nil
	}
	return &chunk{content: make([]byte, 0, size)}, nil
}

// reserve waits for memory as long as uploads free some. It returns false if there is none.
func (m *chunks) reserve(size int64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	for m.used+size > m.limit() {
		if m.sending == 0 {
			return false
		}
		m.freed.Wait()
	}
	m.used += size
	return true
}

// shrink gives back the memory that a file's last chunk does not use, if that is at least half. Then many small files can wait for the store.
func (m *chunks) shrink(p *chunk) {
	if p.mapped || len(p.content) > cap(p.content)/2 {
		return
	}
	large := &chunk{content: p.content}
	p.content = append(make([]byte, 0, len(p.content)), p.content...)
	m.mu.Lock()
	m.used += int64(cap(p.content))
	m.mu.Unlock()
	m.release(large)
}

// sends notes that a chunk is being uploaded, and will be released without its writer.
func (m *chunks) sends(p *chunk) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sending++
	p.sending = true
}

func (m *chunks) release(p *chunk) {
	m.mu.Lock()
	if p.sending {
		m.sending--
	}
	if !p.mapped {
		m.used -= int64(cap(p.content))
	}
	m.mu.Unlock()
	m.freed.Broadcast()
	if p.mapped {
		unix.Munmap(p.content[:cap(p.content)]) //nolint:errcheck // it was mapped with this length
	} else if cap(p.content) == firstChunk {
		m.free.Put(&chunk{content: p.content[:0]})
	}
}

// mapChunk returns a chunk whose content is in a temporary file without a name.
func mapChunk(size int) (*chunk, error) {
	f, err := os.CreateTemp(tempdir.System(), "fletch-chunk-")
	if err != nil {
		return nil, err
	}
	defer f.Close()
	err = os.Remove(f.Name())
	if err == nil { // a mapped file without room on the disk would end the process
		err = platform.Allocate(f, 0, int64(size))
	}
	if err != nil {
		return nil, fmt.Errorf("make a temporary file in %s: %w", tempdir.System(), err)
	}
	content, err := unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil, errors.Join(errors.New("map a temporary file"), err)
	}
	return &chunk{content: content[:0], mapped: true}, nil
}
