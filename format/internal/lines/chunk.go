package lines

import (
	"bytes"

	"fletch/engine/exec"
	"fletch/format/internal/input"
	"fletch/storage/content"
)

const (
	// BeforeBytes is how much of the text before a range its first chunk has.
	BeforeBytes = 64
	// headBytes is the size of Range.Head.
	headBytes = 4 << 10
)

// Range tells a format that reads chunks which records are its own.
type Range struct {
	From, To int64  // see input.File.Range
	Head     []byte // the beginning of the file's text, without a byte order mark
}

// beginChunks finds the first chunk.
func (in *rangeReader) beginChunks(from, first int64) error {
	if in.Members {
		in.file.TrackMembers()
	}
	head, err := in.file.Peek(headBytes)
	if err != nil {
		return err
	}
	in.span = Range{From: from, To: in.end, Head: bytes.TrimPrefix(head, []byte(content.Mark))}
	if from > 0 {
		first = max(from-BeforeBytes, int64(len(head)-len(in.span.Head)))
	}
	if first > 0 {
		in.file.SkipTo(first)
	}
	return nil
}

// nextChunk is next for Config.Chunked.
func (in *rangeReader) nextChunk(rest []byte, hold *input.Hold) (Block, error) {
	start := in.file.Pos() - int64(len(rest))
	n, missing := in.reserve(len(rest), hold)
	if missing > 0 {
		return Block{rest: rest, hold: hold, missing: missing, wanting: hold, purpose: input.Position(in.in.Path, start) + ": to read the line"}, nil
	}
	buf, last, err := in.read(rest, n)
	if err != nil && (len(rest) == 0 || exec.DamageOf(err) == nil) { // rest may have whole records, and the damage comes again
		return Block{}, err
	}
	b := Block{Range: in.span, Start: start, Text: buf, Last: last, MemberEnds: in.file.MemberEnds(), hold: hold}
	if !last && bytes.IndexByte(buf, '\n') >= 0 { // which is much faster than LastIndexByte if there is none
		n := bytes.LastIndexByte(buf, '\n') + 1
		b.Text, b.rest = buf[:n:n], buf[n:]
	}
	return b, nil
}
