package csvio

import (
	"cmp"
	"fmt"
	"sync"

	"fletch/fault"
	"fletch/format/internal/input"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/plan"
)

const (
	chunkBytes    = 256 << 10
	lookBackBytes = 64 << 10
	// headroom is how many bytes are kept free before the text in a buffer, for the rest of the text before it.
	headroom = 4 << 10
)

// rangeReader reads one range of a file in chunks. Only one goroutine may use it at a time.
type rangeReader struct {
	*settings
	in plan.FileRange

	file *peekedFile // nil before the first chunk and after close
	zip  *input.Hold // the memory for decompression
	// Until the range's first record is known:
	buf  []byte      // has the file's beginning, at the same offset as a chunk has its text; nil afterwards
	size int         // of that text
	hold *input.Hold // the memory of buf, and later that of boundary

	head  *head // nil until it is known
	guess bool  // it is not proven where the records of the range begin
	end   int64 // records that begin at this offset or later belong to other ranges
}

func newRangeReader(r *settings, in plan.FileRange) *rangeReader {
	return &rangeReader{settings: r, in: in, zip: input.NewHold(r.memory), hold: input.NewHold(r.memory)}
}

// chunk is the text that one read returns.
type chunk struct {
	buf   []byte
	text  []byte // in buf, after at least headroom bytes and before the padding
	start int64  // offset of the text
	last  bool   // the file ends with it, or none of its records is in the range
}

// next reads up to n bytes into buf, or into a larger buffer if necessary. A range's first chunk may have any size. It
// begins with a record.
func (s *rangeReader) next(buf []byte, n int) (chunk, error) {
	if len(buf) < headroom+n+padding {
		buf = bufpool.Unzeroed(headroom + n + padding)
	}
	if s.file == nil {
		f, err := input.Open(s.ctx, s.in)
		if err != nil {
			return chunk{}, err
		}
		s.file, s.buf = &peekedFile{File: f, peeked: s.peeked}, buf
		s.in.Offset, s.end = f.Range()
	}
	if err := s.zip.Need(s.file.Window(), s.in.Path+": to decompress it"); err != nil {
		return chunk{}, err
	}
	if s.buf != nil {
		return s.first(n)
	}
	if pos := s.file.Pos(); pos < s.end {
		n = int(min(int64(n), s.end-pos))
	}
	s.alive()
	p := chunk{buf: buf, start: s.file.Pos()}
	n, eof, err := s.file.Fill(buf[headroom : headroom+n])
	p.text, p.last = pad(buf[headroom:headroom+n]), eof
	return p, err
}

// pad writes the padding after a text, which must have room for it.
func pad(text []byte) []byte {
	for i := range padding {
		text[:len(text)+padding][len(text)+i] = '\n'
	}
	return text
}

// first reads the file's columns and finds the range's first record.
func (s *rangeReader) first(n int) (p chunk, err error) {
	if s.head == nil {
		if p, err = s.readHead(n); err != nil {
			return chunk{}, err
		}
		s.hold.Release()
	}
	start := s.head.records
	if s.in.Offset > start {
		if start, s.guess, err = newBoundary(s).find(s.in.Offset); err != nil {
			return chunk{}, err
		}
		s.hold.Release()
	}
	buf := s.buf
	s.buf = nil
	switch {
	case s.in.Offset == 0:
		p.text, p.start = p.text[start:], start
		return p, nil
	case start >= s.end:
		return chunk{buf: buf, last: true}, nil
	}
	s.file.SkipTo(start)
	return s.next(buf, n)
}

// readHead reads the beginning of the file until it has the whole first record.
// If the range begins there, that is at least n bytes.
func (s *rangeReader) readHead(n int) (chunk, error) {
	if s.in.Offset > 0 {
		n = input.OverrunBytes
	}
	for {
		more := cmp.Or(s.size, n)
		if need := headroom + s.size + more + padding; need > len(s.buf) {
			if err := s.hold.Need(need, s.in.Path+": to read the first record"); err != nil {
				return chunk{}, err
			}
			grown := bufpool.Unzeroed(need)
			copy(grown, s.buf[:min(len(s.buf), headroom+s.size)])
			s.buf = grown
		}
		got, eof, err := s.file.Fill(s.buf[headroom+s.size:][:more])
		if err != nil {
			return chunk{}, err
		}
		s.size += got
		p := chunk{buf: s.buf, text: pad(s.buf[headroom:][:s.size]), last: eof}
		if s.head, err = s.findHead(p.text, eof); err != nil {
			return chunk{}, fault.WithClass(fault.User, fmt.Errorf("%s: %w", s.in.Path, err))
		}
		if s.head != nil {
			s.head.isOwn = sync.OnceValue(s.isOwn)
			s.detectEscapes(s.head, p.text, eof)
			return p, nil
		}
	}
}

// isOwn is head.isOwn. The task calls it.
func (s *rangeReader) isOwn() (own bool) {
	err := s.do(func() error {
		own = listing.IsOwnPart(s.ctx, s.in)
		return nil
	})
	return err == nil && own
}

// close releases everything that is open. It must not be called while next runs.
func (s *rangeReader) close() error {
	if s.file == nil {
		return nil
	}
	f := s.file
	s.file = nil
	defer s.zip.Release()
	s.hold.Release()
	return f.Close()
}
