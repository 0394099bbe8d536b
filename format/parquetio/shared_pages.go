package parquetio

import (
	"sync"
	"weak"

	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/bufpool"
)

// sharedPages lets the tasks of a process that divide a row group decompress its large pages once. Some writers put a
// whole column chunk into a page.
//
// It keeps no page alive. Each task that uses one counts it towards its memory, and it is garbage once none does.
type sharedPages struct {
	mu      sync.Mutex
	byPlace map[pagePlace]*pageSlot
}

// pagePlace includes the chunk, because the chunks of a damaged file may overlap.
type pagePlace struct {
	chunk *parquet.Chunk
	at    int64
}

// pageSlot refers to a page, if that is in memory.
type pageSlot struct {
	// mu is held while the page is decompressed, but never while a task waits for a read or for memory. So waiting for
	// it takes no longer than decompressing the page again.
	mu   sync.Mutex
	page weak.Pointer[sharedPage]
}

// sharedPage is a decompressed data page, or a decoded dictionary. Tasks change only its marks.
type sharedPage struct {
	body  []byte
	marks parquet.Bookmarks
	dict  *flat.Values
}

func (s *sharedPages) at(place pagePlace) *pageSlot {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byPlace[place] == nil {
		s.byPlace[place] = new(pageSlot)
	}
	return s.byPlace[place]
}

// get returns the page, or nil.
func (s *pageSlot) get() *sharedPage {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.page.Value()
}

// fill returns the page. It makes it, unless another task has done so meanwhile.
func (s *pageSlot) fill(unpack func() (*sharedPage, error)) (*sharedPage, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if page := s.page.Value(); page != nil {
		return page, nil
	}
	page, err := unpack()
	if err == nil {
		s.page = weak.Make(page)
	}
	return page, err
}

// share says that several tasks read the chunk, each about a fraction of it. They share the pages that have at least
// half as much. Reads from a disk become short, because much of what follows a page is not needed.
func (p *pages) share(fraction float64) {
	const readsPerTask = 16
	p.sharedValues = int64(fraction*float64(p.chunk.Values))/2 + 1
	if s := &p.stream; s.file.ahead == nil {
		s.readBytes = min(s.readBytes, max(int(fraction*float64(p.chunk.Bytes))/readsPerTask, tinyReadBytes))
	}
}

// shares reports whether other tasks probably need a page at about the same time.
func (p *pages) shares(h *parquet.PageHeader) bool {
	large := h.Kind == parquet.DictionaryPage || int64(h.Values) >= p.sharedValues
	return p.sharedValues > 0 && large && h.IsCompressed && p.stream.file.memory.spares(h.Size+h.Compressed)
}

// shared returns such a page, and reads it only if no task has it. The memory that it takes is added to held.
func (p *pages) shared(c *leaf, h *parquet.PageHeader, held *int) (*sharedPage, error) {
	if err := p.hold(h.Size, held); err != nil {
		return nil, err
	}
	slot := p.stream.file.shared.pages.at(pagePlace{p.chunk, p.stream.pos})
	if page := slot.get(); page != nil {
		return page, p.stream.seek(p.stream.pos + int64(h.Compressed))
	}
	packedHeld := 0
	packed, err := p.stored(h, h.Compressed, &packedHeld)
	defer p.stream.file.memory.drop(packedHeld)
	if err != nil {
		return nil, err
	}
	return slot.fill(func() (*sharedPage, error) {
		if h.Kind != parquet.DictionaryPage {
			page := &sharedPage{body: bufpool.Unzeroed(h.Size)}
			return page, p.decompress(page.body, packed, h.DefBytes+h.RepBytes)
		}
		body := bufpool.Get(h.Size)
		defer bufpool.Put(body)
		if err := p.decompress(body, packed, 0); err != nil {
			return nil, err
		}
		dict, err := decodeDictionary(c.node, body, h.Values)
		return &sharedPage{dict: dict}, err
	})
}
