package lines

import (
	"bytes"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/files/content"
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
	verbatim bool   // see input.File.Verbatim
}

// Damaged is engine.Damaged for an offset in the range's text. If that is also the place in the file, only the bytes
// from there on count as lost.
func (r Range) Damaged(file string, offset int64, err error) error {
	damage := &exec.Damage{File: file, Offset: offset, Err: err}
	if r.verbatim {
		damage.Stored = offset
	}
	return fault.WithClass(fault.User, damage)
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
	in.span.verbatim = in.file.Verbatim()
	if from > 0 {
		first = max(from-BeforeBytes, int64(len(head)-len(in.span.Head)))
	}
	if first > 0 {
		in.file.SkipTo(first)
	}
	return nil
}

// nextChunk is next for Config.Chunked.
func (in *rangeReader) nextChunk() (Block, error) {
	last, err := in.read()
	// rest may have whole records, and the damage comes again.
	if err != nil && (len(in.rest) == 0 || exec.DamageOf(err) == nil) {
		return Block{}, err
	}
	n := len(in.rest)
	if !last && bytes.IndexByte(in.rest, '\n') >= 0 { // which is much faster than LastIndexByte if there is none
		n = bytes.LastIndexByte(in.rest, '\n') + 1
	}
	b := in.take(n, last)
	b.Range, b.MemberEnds = in.span, in.file.MemberEnds()
	return b, nil
}
