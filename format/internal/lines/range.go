package lines

import (
	"bytes"
	"context"
	"slices"

	"fletch/format/internal/input"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/plan"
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
	rest     []byte      // the text that was read and is in no block yet
	hold     *input.Hold // the memory of the next block
}

// next returns the next block. It has at least one line, unless it is the last one.
func (in *rangeReader) next() (_ Block, err error) {
	if in.file == nil {
		if in.file, err = input.Open(in.Context, in.in); err != nil {
			return Block{}, err
		}
	}
	if err := in.zip.Need(in.file.Window(), in.in.Path+": to decompress it"); err != nil {
		return Block{}, err
	}
	if !in.begun {
		if err := in.begin(); err != nil {
			return Block{}, err
		}
	}
	if in.Chunked {
		return in.nextChunk()
	}
	for {
		old, beyond := len(in.rest), in.file.Pos() >= in.end
		if beyond && old == 0 {
			return Block{Last: true}, nil
		}
		last, err := in.read()
		if err != nil {
			return Block{}, err
		}
		if in.skipping {
			_, after, ended := bytes.Cut(in.rest, newline)
			in.rest, old = after, 0
			in.skipping = !ended
		}
		if beyond {
			if n := bytes.IndexByte(in.rest[old:], '\n') + 1; n > 0 {
				return in.take(old+n, true), nil // the following lines belong to another range
			}
		}
		if last {
			return in.take(len(in.rest), true), nil
		}
		if n := bytes.LastIndexByte(in.rest[old:], '\n') + 1; n > 0 {
			return in.take(old+n, false), nil
		}
		if len(in.rest) > in.MaxLine+1 { // the additional byte may be a carriage return
			return in.skipLong()
		}
	}
}

// take returns the first n bytes of rest as a block.
func (in *rangeReader) take(n int, last bool) Block {
	b := Block{Start: in.start(), Text: in.rest[:n], Last: last}
	if !last { // nothing may be appended in place of the rest
		b.Text = slices.Clip(b.Text)
	}
	in.rest = in.rest[n:]
	return b
}

// start returns the offset of rest.
func (in *rangeReader) start() int64 { return in.file.Pos() - int64(len(in.rest)) }

// skipLong reads to the end of a line that is too long, even beyond the range.
func (in *rangeReader) skipLong() (Block, error) {
	long := input.NewLong(in.in.Path, in.start(), in.rest, in.MaxLine)
	in.rest = nil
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
			return Block{long: long, Last: !ended}, nil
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

// read replaces rest by a copy that continues with the next bytes of the file, and reports whether the file ends there.
// The copy has room for one more byte.
func (in *rangeReader) read() (eof bool, err error) {
	least, size, pos := in.Chunk, len(in.rest), in.file.Pos()
	border := in.end
	if pos >= in.end {
		least, border = int(min(int64(least), max(input.OverrunBytes, pos-in.end))), in.file.Size()
	}
	n := int(min(int64(input.ReadSize(least, size, in.MaxLine)), border-pos))
	if in.hold.Grow(size+n) > 0 {
		n = min(n, max(least, size/8))
		if err := in.hold.Need(size+n, input.Position(in.in.Path, in.start())+": to read the line"); err != nil {
			return false, err
		}
	}
	grown := bufpool.Unzeroed(size + n + 1)
	copy(grown, in.rest)
	n, eof, err = in.file.Fill(grown[size : size+n])
	in.rest = grown[:size+n]
	return eof, err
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
