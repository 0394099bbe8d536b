package shuffle

import (
	"fmt"

	"fletch/internal/base/data/extent"
	"fletch/internal/base/data/frame"
)

// cut parses the chunk, and returns its portions and their length in bytes. It stops at the first damaged unit.
func (s *stream) cut() (portions []portion, used int64, damage error) {
	rest, from := s.chunk, &origin{s, s.query, s.holder}
	for len(rest) > 0 && damage == nil {
		if s.block == nil {
			var n int
			if n, damage = s.open(rest); damage != nil {
				break
			}
			rest = rest[n:]
		}
		at := s.query.Offset + int64(len(s.chunk)-len(rest))
		p := portion{attempt: s.block.header.attempt, partition: s.block.header.partition, rows: s.block.rows, from: from}
		var n int
		if n, damage = s.block.take(rest, at, &p); n > 0 || len(s.block.header.extents) == 0 {
			portions = append(portions, p)
		}
		rest = rest[n:]
		s.block.cut += int64(n)
		if p.last {
			s.close(at + int64(n))
		}
	}
	return portions, int64(len(s.chunk) - len(rest)), damage
}

// open reads the header of the next block at the start of b, and returns its length.
func (s *stream) open(b []byte) (int, error) {
	h, n, err := parseBlockHeader(b)
	if err != nil {
		return 0, err
	}
	if s.left == 0 {
		return 0, &RefusedError{Reason: "it sends more blocks than it was asked for"}
	}
	if h.attempt != s.attempts[s.attempt] || h.exchange != s.query.Exchange || h.partition != s.partition {
		return 0, fmt.Errorf("%w: it is that of attempt %s, exchange %d, partition %d", errHeader, h.attempt, h.exchange, h.partition)
	}
	s.block = &inBlock{header: h, cut: int64(n), length: int64(n)}
	for _, e := range h.extents {
		s.block.rows += e.Rows
		s.block.length += e.Length()
	}
	return n, nil
}

// close ends the current block at an offset.
func (s *stream) close(end int64) {
	s.block = nil
	s.left--
	if s.attempt++; s.attempt == len(s.attempts) {
		s.attempt, s.partition, s.began = 0, s.partition+1, end
	}
}

// restOfBlock returns how much of the current block has yet to arrive, up to portionBytes. It is zero between blocks.
func (s *stream) restOfBlock() int64 {
	if s.block == nil {
		return 0
	}
	return min(s.block.length-s.block.cut, portionBytes)
}

// inBlock is a block whose header has been read.
type inBlock struct {
	header *blockHeader
	extent int // the next unit belongs to header.extents[extent];
	frame  int // it is this frame, or the end mark
	rows   int64
	cut    int64 // bytes of the units so far, with the header
	length int64 // of all units
}

// take moves the block's units from the start of b, which is at offset, into p. It returns their length in bytes.
func (k *inBlock) take(b []byte, offset int64, p *portion) (used int, damage error) {
	for extents := k.header.extents; k.extent < len(extents); {
		e := &extents[k.extent]
		n := frame.EndBytes
		if k.frame < len(e.Frames) {
			n = int(e.Frames[k.frame])
		}
		unit := b[used:]
		switch {
		case len(unit) == 0:
			return used, nil
		case len(unit) < n:
			return used, fmt.Errorf("%w: a unit of %d bytes where %d are left", errHeader, n, len(unit))
		case k.frame < len(e.Frames):
			p.frames = append(p.frames, extent.Frame{Bytes: unit[:n:n], Offset: offset + int64(used)})
			k.frame++
		default:
			if err := frame.CheckEnd(unit[:n], int64(len(e.Frames)), e.Rows); err != nil {
				return used, err
			}
			k.extent, k.frame = k.extent+1, 0
		}
		used += n
	}
	p.last = true
	return used, nil
}
