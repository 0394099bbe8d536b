package object

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"sync"

	"golang.org/x/sys/unix"

	"fletch/storage"
)

// firstPiece is the size of the first pieces of an object, in bytes.
const firstPiece = 8 << 20

// Pieces have one size for as long as possible, because some stores demand it, and larger ones need more memory or a temporary file. Then they
// grow, so that MaxPieces of them are more than the 5 TiB that the largest object may have.
const (
	growth   = 300        // each further piece is larger than the one before by 1/growth
	maxPiece = 4000 << 20 // the limit of Azure, the lowest
)

// pieceBytes returns the size of the piece that follows the bytes which an object already has.
func pieceBytes(before int64) int {
	return int(min(firstPiece+max(before-EqualPieces*firstPiece, 0)/growth, maxPiece))
}

// pieceMemory holds the pieces of all files that this process writes.
var pieceMemory = newPieces(pieceLimit)

// pieceLimit returns how much memory pieces may take: for each core, one that is being filled and one that is being uploaded, but at most an
// eighth of the memory that the process may use. The tasks' shares leave that much.
func pieceLimit() int64 {
	cores := int64(max(4, runtime.GOMAXPROCS(0)))
	return min(cores*2*firstPiece, max(debug.SetMemoryLimit(-1)/8, firstPiece))
}

// pieces bounds the memory of pieces. If there is none left, and no upload will free any, a piece is in a temporary file. So any number
// of files can be written at the same time, and none waits for another one's writer.
type pieces struct {
	limit func() int64
	free  sync.Pool // *piece of the first size

	mu      sync.Mutex
	freed   *sync.Cond
	used    int64
	sending int
}

func newPieces(limit func() int64) *pieces {
	m := &pieces{limit: limit}
	m.freed = sync.NewCond(&m.mu)
	return m
}

// piece is a part of an object.
type piece struct {
	content []byte // its capacity is the size of a full piece
	mapped  bool   // it is a file
	sending bool
}

func (p *piece) isFull() bool { return len(p.content) == cap(p.content) }

// write adds as much as fits.
func (p *piece) write(text []byte) int {
	n := min(len(text), cap(p.content)-len(p.content))
	p.content = append(p.content, text[:n]...)
	return n
}

// take returns an empty piece.
func (m *pieces) take(size int) (*piece, error) {
	if !m.reserve(int64(size)) {
		return mapPiece(size)
	}
	if p, ok := m.free.Get().(*piece); ok && cap(p.content) == size {
		return p, nil
	}
	return &piece{content: make([]byte, 0, size)}, nil
}

// reserve waits for memory as long as uploads free some. It returns false if there is none.
func (m *pieces) reserve(size int64) bool {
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

// shrink gives back the memory that a file's last piece does not use, if that is most of it. Then many small files can wait for the store.
func (m *pieces) shrink(p *piece) {
	if p.mapped || len(p.content) > cap(p.content)/4 {
		return
	}
	large := &piece{content: p.content}
	p.content = append(make([]byte, 0, len(p.content)), p.content...)
	m.mu.Lock()
	m.used += int64(cap(p.content))
	m.mu.Unlock()
	m.release(large)
}

// sends notes that a piece is being uploaded, and will be released without its writer.
func (m *pieces) sends(p *piece) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sending++
	p.sending = true
}

func (m *pieces) release(p *piece) {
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
	} else if cap(p.content) == firstPiece {
		m.free.Put(&piece{content: p.content[:0]})
	}
}

// mapPiece returns a piece whose content is in a temporary file without a name.
func mapPiece(size int) (*piece, error) {
	f, err := os.CreateTemp(storage.SystemTemp(), "fletch-piece-")
	if err != nil {
		return nil, err
	}
	defer f.Close()
	err = os.Remove(f.Name())
	if err == nil { // a mapped file without room on the disk would end the process
		err = unix.Fallocate(int(f.Fd()), 0, 0, int64(size))
	}
	if err != nil {
		return nil, fmt.Errorf("make a temporary file in %s: %w", storage.SystemTemp(), err)
	}
	content, err := unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil, errors.Join(errors.New("map a temporary file"), err)
	}
	return &piece{content: content[:0], mapped: true}, nil
}
