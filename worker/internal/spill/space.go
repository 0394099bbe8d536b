package spill

import (
	"cmp"
	"slices"
)

// pageBytes is the unit to which the length of an extent is rounded up. To write a part of a page that is no longer in memory, the kernel
// would have to read the page first.
const pageBytes = 4 << 10

// space knows which bytes of a file are free.
type space struct {
	end   int64  // of all bytes that were ever taken
	holes []span // free spans below it, by offset; no two are adjacent
}

type span struct{ offset, length int64 }

// take returns the offset of that many free bytes: the first hole that is large enough, or the end.
func (s *space) take(bytes int64) int64 {
	bytes = pages(bytes)
	for i := range s.holes {
		h := &s.holes[i]
		if h.length < bytes {
			continue
		}
		offset := h.offset
		h.offset += bytes
		h.length -= bytes
		if h.length == 0 {
			s.holes = slices.Delete(s.holes, i, i+1)
		}
		return offset
	}
	offset := s.end
	s.end += bytes
	return offset
}

// give frees bytes that were taken at offset.
func (s *space) give(offset, bytes int64) {
	hole := span{offset, pages(bytes)}
	i, _ := slices.BinarySearchFunc(s.holes, hole, func(a, b span) int { return cmp.Compare(a.offset, b.offset) })
	if i < len(s.holes) && hole.offset+hole.length == s.holes[i].offset {
		hole.length += s.holes[i].length
		s.holes = slices.Delete(s.holes, i, i+1)
	}
	if i > 0 && s.holes[i-1].offset+s.holes[i-1].length == hole.offset {
		s.holes[i-1].length += hole.length
		return
	}
	s.holes = slices.Insert(s.holes, i, hole)
}

func pages(bytes int64) int64 { return (bytes + pageBytes - 1) &^ (pageBytes - 1) }
