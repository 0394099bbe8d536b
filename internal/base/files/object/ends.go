package object

import (
	"slices"
	"sync"
)

const (
	// maxEnds and maxEndBytes bound what a store keeps of the ends of objects. In little memory it keeps less.
	maxEnds     = 256
	maxEndBytes = 16 << 20
)

// ends holds the first and last bytes of the objects that were most recently read in ranges. Every task that reads a range needs the
// object's header or footer, and one request serves them all.
type ends struct {
	mu sync.Mutex
	cache
}

// share returns the block of a file that begins at an offset, or nil if there is no memory for it. The caller releases it. If it is new,
// the caller also fetches it. A nil ends keeps nothing, and nothing is kept of an object without a version.
func (e *ends) share(f *source, at int64, size int) (b *block, isNew bool) {
	if e == nil || !f.in.HasVersion() {
		return newBlock(at, size), true
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	id := identityOf(&f.in)
	i := slices.IndexFunc(e.kept, func(k cached) bool { return k.at == at && k.identity == id })
	if i >= 0 && !e.kept[i].failed() {
		return e.kept[i].hold(), false
	}
	if i >= 0 {
		e.remove(i)
	}
	if f.in.Length == f.in.Size { // no other task reads the file
		return newBlock(at, size), true
	}
	e.trim(maxEnds-1, min(aheadBytes()/8, maxEndBytes)-int64(size))
	if b = newBlock(at, size); b == nil {
		return nil, false
	}
	e.add(id, b)
	return b, true
}
