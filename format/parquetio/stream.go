package parquetio

import (
	"errors"

	"fletch/format/internal/parquet"
)

// stream reads the pages of one column chunk from front to back, in pieces. It reads a piece ahead.
type stream struct {
	file  *file
	piece int    // how much is read at once
	data  []byte // read, but not used yet
	pos   int64  // of data in the file
	end   int64  // of the chunk
	held  int

	ahead       int // the length of the piece that is being read; zero if none is
	await, join func() ([]byte, error)
}

var errCut = errors.New("the pages of a column end too early: the file is damaged")

// open begins a chunk.
func (s *stream) open(f *file, c *parquet.Chunk, piece int) error {
	s.file, s.pos, s.end, s.piece = f, c.Start, min(c.Start+c.Bytes+maxUnderstatedBytes, f.in.Size-parquet.TailBytes), piece
	if err := f.memory.take(2*piece, f.in.Path+": to read pages"); err != nil {
		return err
	}
	s.held = 2 * piece
	return nil
}

// maxUnderstatedBytes is by how much old versions of Spark and Hive understate the length of a chunk, at most.
const maxUnderstatedBytes = 100

// readAhead begins to read the next piece, unless the chunk ends here.
func (s *stream) readAhead() {
	at := s.pos + int64(len(s.data))
	if s.ahead = int(min(int64(s.piece), s.end-at)); s.ahead > 0 {
		f, n := s.file, s.ahead
		s.await, s.join = f.start(func() ([]byte, error) { return f.fetch(at, n) })
	}
}

// peek returns at least n bytes, or all that are left.
func (s *stream) peek(n int) ([]byte, error) {
	for len(s.data) < n {
		if s.ahead == 0 {
			s.readAhead()
		}
		if s.ahead == 0 {
			break
		}
		next, err := s.await()
		if err != nil {
			return nil, err
		}
		s.file.read += int64(len(next))
		if len(s.data) > 0 {
			all := make([]byte, 0, max(n, len(s.data)+len(next)))
			next = append(append(all, s.data...), next...)
		}
		s.data = next
		s.readAhead()
	}
	return s.data, nil
}

// take returns the next n bytes.
func (s *stream) take(n int) ([]byte, error) {
	data, err := s.peek(n)
	if err != nil {
		return nil, err
	}
	if len(data) < n {
		return nil, errCut
	}
	s.data, s.pos = data[n:], s.pos+int64(n)
	return data[:n:n], nil
}

// seek continues at a place after the current one.
func (s *stream) seek(pos int64) error {
	if skip := pos - s.pos; skip <= int64(len(s.data)) {
		s.data, s.pos = s.data[skip:], pos
		return nil
	}
	if err := s.drop(); err != nil {
		return err
	}
	if pos > s.end {
		return errCut
	}
	s.data, s.pos = nil, pos
	return nil
}

// drop waits for the piece that is being read, which nobody needs.
func (s *stream) drop() error {
	if s.ahead == 0 {
		return nil
	}
	n := s.ahead
	s.ahead = 0
	if _, err := s.join(); err != nil {
		return err
	}
	s.file.read += int64(n)
	return nil
}

// close ends the chunk.
func (s *stream) close() {
	if s.file == nil {
		return
	}
	s.drop() //nolint:errcheck // nobody needs the piece
	s.file.memory.drop(s.held)
	*s = stream{}
}
