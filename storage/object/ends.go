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
// object's header or footer, and one request serves them all. A version never changes, so nothing has to be invalidated.
type ends struct {
	mu    sync.Mutex
	kept  []end // the oldest first
	bytes int64
}

type end struct {
	path, stamp string // the stamp has the version and the options, such as the endpoint
	size        int64  // of the object
	*block
}

// share returns the block of a file that begins at an offset, or nil if there is no memory for it. The caller releases it. If it is new,
// the caller also fetches it. A nil ends keeps nothing, and nothing is kept of an object without a version.
func (e *ends) share(f *source, at int64, size int) (b *block, isNew bool) {
	if e == nil || f.version == "" {
		return newBlock(at, size), true
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	i := slices.IndexFunc(e.kept, func(k end) bool {
		return k.at == at && k.path == f.in.Path && k.stamp == f.in.Stamp && k.size == f.in.Size
	})
	if i >= 0 && !e.kept[i].failed() {
		return e.kept[i].hold(), false
	}
	if i >= 0 {
		e.removeLocked(i)
	}
	if f.in.Length == f.in.Size { // no other task reads the file
		return newBlock(at, size), true
	}
	for len(e.kept) >= maxEnds || len(e.kept) > 0 && e.bytes+int64(size) > min(aheadBytes()/8, maxEndBytes) {
		e.removeLocked(0)
	}
	if b = newBlock(at, size); b == nil {
		return nil, false
	}
	e.kept, e.bytes = append(e.kept, end{f.in.Path, f.in.Stamp, f.in.Size, b.hold()}), e.bytes+int64(size)
	return b, true
}

func (e *ends) removeLocked(i int) {
	e.bytes -= int64(len(e.kept[i].data))
	e.kept[i].release()
	e.kept = slices.Delete(e.kept, i, i+1)
}
