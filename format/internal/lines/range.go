package lines

import (
	"bytes"
	"context"

	"fletch/engine/plan"
	"fletch/format/internal/input"
	"fletch/internal/data/bufpool"
)

// rangeReader reads one range of a file as blocks. Only one goroutine may use it at a time.
type rangeReader struct {
	*Config
	in  plan.FileRange
	zip *input.Hold // the memory for decompression

	file     *input.File // nil before the first block and after close
	begun    bool        // the file is at the first block
	end      int64       // lines that begin at this offset or later belong to other ranges; MaxInt64: none do
	skipping bool        // the line that began before the range is being skipped
	span     Range       // of chunks
}

// next returns the block that begins with rest, which the previous block left. The block has at least one line, unless
// it is the last one or memory is missing. hold takes the memory of the block's buffer.
func (in *rangeReader) next(rest []byte, hold *input.Hold) (Block, error) {
	if in.file == nil {
		f, err := input.Open(in.Context, in.in)
		if err != nil {
			return Block{}, err
		}
		in.file = f
	}
	if missing := in.zip.Grow(in.file.Window()); missing > 0 {
		return Block{rest: rest, hold: hold, missing: missing, wanting: in.zip, purpose: in.in.Path + ": to decompress it"}, nil
	}
	if !in.begun {
		if err := in.begin(); err != nil {
			return Block{}, err
		}
	}
	if in.Chunked {
		return in.nextChunk(rest, hold)
	}
	buf := rest
	for {
		old, beyond := len(buf), in.file.Pos() >= in.end
		if beyond && old == 0 {
			return Block{Last: true, hold: hold}, nil
		}
		n, missing := in.reserve(len(buf), hold)
		if missing > 0 {
			where := input.Position(in.in.Path, in.file.Pos()-int64(len(buf)))
			return Block{rest: buf, hold: hold, missing: missing, wanting: hold, purpose: where + ": to read the line"}, nil
		}
		var last bool
		var err error
		if buf, last, err = in.read(buf, n); err != nil {
			return Block{}, err
		}
		if in.skipping {
			buf, old = in.skip(buf), 0
		}
		start := in.file.Pos() - int64(len(buf))
		if beyond {
			if n := bytes.IndexByte(buf[old:], '\n') + 1; n > 0 {
				buf, last = buf[:old+n], true // the following lines belong to another range
			}
		}
		if last {
			return Block{Start: start, Text: buf, Last: true, hold: hold}, nil
		}
		if n := bytes.LastIndexByte(buf[old:], '\n') + 1; n > 0 {
			n += old
			return Block{Start: start, Text: buf[:n:n], rest: buf[n:], hold: hold}, nil
		}
		if len(buf) > in.MaxLine+1 { // the additional byte may be a carriage return
			return in.skipLong(input.NewLong(in.in.Path, start, buf, in.MaxLine), hold)
		}
	}
}

// skipLong reads to the end of a line that is too long, even beyond the range.
func (in *rangeReader) skipLong(long *input.Long, hold *input.Hold) (Block, error) {
	if in.Long == nil {
		return Block{}, TooLong(input.Position(long.File, long.Offset), in.MaxLine)
	}
	for buf := bufpool.Unzeroed(in.Chunk); in.Context.Err() == nil; {
		n, eof, err := in.file.Fill(buf)
		if err != nil {
			return Block{}, err
		}
		if line, rest, ended := bytes.Cut(buf[:n], newline); ended || eof {
			long.Bytes = in.file.Pos() - int64(n-len(line)) - long.Offset
			in.file.Unread(rest)
			return Block{long: long, Last: !ended, hold: hold}, nil
		}
	}
	return Block{}, context.Cause(in.Context)
}

// begin finds the first block: it skips a byte order mark, or the line that began before the range.
func (in *rangeReader) begin() error {
	in.begun = true
	f := in.file
	from, to := f.Range()
	in.end = to
	first := f.Begin()
	if in.Chunked {
		return in.beginChunks(from, first)
	}
	if from > 0 {
		// Read the byte before the range, too. If it is a newline, a line begins exactly here, and only that newline is
		// skipped.
		f.SkipTo(from - 1)
		in.skipping = true
	} else if first > 0 {
		f.SkipTo(first)
	}
	return nil
}

// reserve returns how many bytes to read after a buffer of the given size. It adds them to hold. If even a few bytes are
// not available, it returns how many are missing.
func (in *rangeReader) reserve(size int, hold *input.Hold) (n int, missing int64) {
	least, pos := in.Chunk, in.file.Pos()
	border := in.end
	if pos >= in.end {
		least, border = int(min(int64(least), max(input.OverrunBytes, pos-in.end))), in.file.Size()
	}
	n = int(min(int64(input.ReadSize(least, size, in.MaxLine)), border-pos))
	if hold.Grow(size+n) == 0 {
		return n, 0
	}
	n = min(n, max(least, size/8))
	return n, hold.Grow(size + n)
}

// read returns a copy of buf followed by the next bytes of the file, and whether the file ends there. The copy has room
// for one more byte.
func (in *rangeReader) read(buf []byte, n int) (grown []byte, eof bool, err error) {
	grown = bufpool.Unzeroed(len(buf) + n + 1)
	copy(grown, buf)
	got, eof, err := in.file.Fill(grown[len(buf) : len(buf)+n])
	return grown[:len(buf)+got], eof, err
}

// skip drops the line that began before the range.
func (in *rangeReader) skip(buf []byte) []byte {
	_, rest, ended := bytes.Cut(buf, newline)
	in.skipping = !ended
	return rest
}

// close releases everything that is open. It must not be called while next runs.
func (in *rangeReader) close() error {
	if in.file == nil {
		return nil
	}
	f := in.file
	in.file = nil
	defer in.zip.Release()
	return f.Close()
}
