package parquetio

import (
	"bytes"

	"fletch/format/internal/parquet"
	"fletch/internal/base/data/bufpool"
)

// stream reads the pages of one column chunk from front to back. It keeps one read ahead of its user.
type stream struct {
	file      *file
	readBytes int    // how much is read at once
	data      []byte // read, but not used yet
	whole     []byte // the buffer that data is in; what take has returned is valid until the next call
	pos       int64  // of data in the file
	end       int64  // of the chunk
	until     int64  // about where the rows that are needed end
	// sparse is the size of reads from a local file while the next page may be skipped or large; zero once pages are read one after another.
	sparse  int64
	counted bool // the caller of take counts the bytes until the next call, so a large buffer may stay for reuse
	held    int  // zero while the stream is suspended

	ahead       int // the length of the read in progress; zero if there is none
	await, join func() ([]byte, error)
}

var errCut = parquet.Damagef("the pages of a column end too early: the file is damaged")

// open begins a chunk, of whose rows the first fraction is needed. The stream is suspended at first.
func (s *stream) open(f *file, c *parquet.Chunk, needed float64, readBytes int) {
	s.sparse = 2 * minReadBytes
	s.until = c.Start + int64(needed*float64(c.Bytes)) + maxUnderstatedBytes
	s.file, s.pos, s.end, s.readBytes = f, c.Start, min(c.Start+c.Bytes+maxUnderstatedBytes, f.in.Size-parquet.TailBytes), readBytes
}

// maxUnderstatedBytes is by how much old versions of Spark and Hive understate the length of a chunk, at most.
const maxUnderstatedBytes = 100

// resume takes the memory for two reads, or for the rest of the chunk.
func (s *stream) resume() error {
	size := int(max(min(2*int64(s.readBytes), s.end-s.pos), 1))
	return s.file.memory.takeFor(&s.held, size, "to read pages")
}

// suspend gives up what was read ahead.
func (s *stream) suspend() {
	s.drop() //nolint:errcheck // nobody needs the bytes
	s.file.memory.drop(s.held)
	s.use(nil)
	s.held = 0
}

// readAhead begins a read of at least n bytes, unless the chunk ends here. Reads are smaller around the end of what is needed.
func (s *stream) readAhead(n int) {
	at := s.pos + int64(len(s.data))
	usual := min(max(s.until-at, at-s.until, minReadBytes), int64(s.readBytes))
	if s.file.ahead == nil && s.sparse > 0 {
		usual = min(usual, s.sparse)
	}
	if s.file.ahead != nil {
		end, started := s.file.ahead.Reach(s.file.stored, at)
		if n == 0 && (started || end == at) { // the bytes are on their way, or not needed
			return
		}
		if end > at {
			usual = min(usual, end-at)
		}
	}
	n = max(n, int(usual))
	if s.ahead = int(max(min(int64(n), s.end-at), 0)); s.ahead > 0 {
		f, n := s.file, s.ahead
		s.await, s.join = f.start(func() ([]byte, error) { return f.fetch(at, n) })
	}
}

// peek returns at least n bytes, or all that are left.
func (s *stream) peek(n int) ([]byte, error) {
	for len(s.data) < n {
		if s.ahead == 0 && s.file.ahead == nil && n-len(s.data) > minReadBytes && len(s.data) > 0 {
			return s.complete(n)
		}
		if s.ahead == 0 {
			s.readAhead(n - len(s.data))
		}
		if s.ahead == 0 {
			break
		}
		next, err := s.await()
		if err != nil {
			return nil, err
		}
		s.ahead = 0
		s.file.read += int64(len(next))
		if len(s.data) == 0 {
			s.use(next)
		} else {
			if size := len(s.data) + len(next); cap(s.data) < size {
				s.use(append(bufpool.Get(max(n, size))[:0], s.data...))
			}
			s.data = append(s.data, next...)
			bufpool.Put(next)
		}
		if len(s.data) >= n && (s.file.ahead != nil || s.sparse == 0) {
			s.readAhead(0)
		}
	}
	return s.data, nil
}

// complete is peek for a large page of a local file. It reads the rest of the page to its place.
func (s *stream) complete(n int) ([]byte, error) {
	have, n := len(s.data), int(min(int64(n+headerBytes), s.end-s.pos))
	if cap(s.data) < n {
		s.use(append(bufpool.Get(n)[:0], s.data...))
	}
	f, at, data, whole := s.file, s.pos+int64(have), s.data[:n], s.whole
	s.whole = nil // a cancelled read may go on
	if _, err := f.do(func() ([]byte, error) { return f.fetchInto(data[have:], at) }); err != nil {
		return nil, err
	}
	s.data, s.whole, f.read = data, whole, f.read+int64(n-have)
	if n <= s.readBytes {
		s.readAhead(0)
	}
	return data, nil
}

// use replaces the buffer.
func (s *stream) use(data []byte) {
	bufpool.Put(s.whole)
	s.data, s.whole = data, data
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
	if s.data, s.pos, s.sparse = data[n:], s.pos+int64(n), 0; len(s.data) <= headerBytes && n > s.readBytes && !s.counted {
		s.data, s.whole = bytes.Clone(s.data), nil // a large page would stay in memory after it is decompressed
	}
	return data[:n:n], nil
}

// seek continues at another place.
func (s *stream) seek(pos int64) error {
	if skip := pos - s.pos; skip >= 0 && skip <= int64(len(s.data)) {
		s.data, s.pos, s.sparse = s.data[skip:], pos, minReadBytes
		return nil
	}
	if err := s.drop(); err != nil {
		return err
	}
	if pos > s.end {
		return errCut
	}
	s.use(nil)
	if s.sparse = minReadBytes; pos-s.pos > minReadBytes/2 {
		s.sparse = tinyReadBytes
	}
	s.pos = pos
	return nil
}

// drop waits for the read in progress, which nobody needs.
func (s *stream) drop() error {
	if s.ahead == 0 {
		return nil
	}
	n := s.ahead
	s.ahead = 0
	data, err := s.join()
	if err != nil {
		return err
	}
	bufpool.Put(data)
	s.file.read += int64(n)
	return nil
}
