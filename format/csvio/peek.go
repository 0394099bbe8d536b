package csvio

import (
	"fletch/format/internal/input"
)

// peekedFile is a file of which some bytes were read in advance. It keeps them, on the task's share of the memory,
// until they are read again.
type peekedFile struct {
	*input.File
	memory input.Memory
	chunks [][]byte
	start  int64 // the file offset of the first chunk
}

// peek reads up to n bytes and keeps them after the chunks it already has. It returns none if the memory is not
// granted.
func (f *peekedFile) peek(n int) ([]byte, error) {
	if !f.memory.TryHold(int64(n)) {
		return nil, nil
	}
	if len(f.chunks) == 0 {
		f.start = f.Pos()
	}
	chunk := input.Unzeroed(n)
	f.chunks = append(f.chunks, chunk)
	_, _, err := f.File.Fill(chunk)
	return chunk, err
}

// Fill is like input.File.Fill. Chunks are released once they have been passed.
func (f *peekedFile) Fill(p []byte) (n int, eof bool, err error) {
	for len(f.chunks) > 0 && f.start+int64(len(f.chunks[0])) <= f.Pos() {
		f.drop()
	}
	at := f.start
	for _, chunk := range f.chunks {
		if from := f.Pos() - at; 0 <= from && from < int64(len(chunk)) && n < len(p) {
			copied := copy(p[n:], chunk[from:])
			f.SkipTo(f.Pos() + int64(copied))
			n += copied
		}
		at += int64(len(chunk))
	}
	if n == len(p) {
		return n, f.Pos() == f.Size(), nil
	}
	more, eof, err := f.File.Fill(p[n:])
	return n + more, eof, err
}

// drop releases the first chunk.
func (f *peekedFile) drop() {
	n := int64(len(f.chunks[0]))
	f.chunks, f.start = f.chunks[1:], f.start+n
	f.memory.Drop(n)
}

// Close also releases all chunks.
func (f *peekedFile) Close() error {
	for len(f.chunks) > 0 {
		f.drop()
	}
	return f.File.Close()
}
