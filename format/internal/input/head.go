package input

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"fletch/engine/plan"
	"fletch/internal/data/bufpool"
	"fletch/storage/content"
)

// Head returns up to n bytes from the beginning of a file's text, and about how many bytes of the file hold them.
func Head(ctx context.Context, in plan.FileRange, n int) (text []byte, stored int64, err error) {
	f, err := Open(ctx, in)
	if err != nil {
		return nil, 0, err
	}
	text = bufpool.Unzeroed(int(min(int64(n), f.size)))
	if f.text == nil {
		n, _, err = f.Fill(text)
		return text[:n], int64(n), errors.Join(err, f.Close())
	}
	// A decoder takes a whole block before it returns any of it. So the ratio is known only just before it takes the next one.
	var taken int64
	ratio, eof := 0.0, false
	for n = 0; n < len(text) && !eof && err == nil; {
		var more int
		more, eof, err = f.Fill(text[n:min(n+content.HeadBytes, len(text))])
		if now := f.text.file.n - int64(f.text.buf.Buffered()); now > taken {
			ratio, taken = float64(taken)/float64(max(n, 1)), now
		}
		n += more
	}
	if stored = taken; !eof && ratio > 0 {
		stored = int64(ratio * float64(n))
	}
	return text[:n], stored, errors.Join(err, f.file.Close()) // checking the rest is left to the file's reader
}

// FirstLines reads in steps of firstLinesBytes, and gives up at maxFirstLineBytes.
const (
	firstLinesBytes   = 64 << 10
	maxFirstLineBytes = 16 << 20
)

// FirstLines returns some whole lines from the beginning of a text file, which may be compressed. eof reports whether
// they are all.
func FirstLines(name string, file io.Reader) (text []byte, eof bool, err error) {
	head := make([]byte, content.HeadBytes)
	n, err := fill(file, head)
	if err != nil && err != io.EOF { //nolint:errorlint // a wrapped io.EOF means damage
		return nil, false, err
	}
	plain, err := newStream(name, head[:n], file)
	if err != nil {
		return nil, false, err
	}
	for more := make([]byte, firstLinesBytes); len(text) <= maxFirstLineBytes; text = append(text, more...) {
		n, err := fill(plain, more)
		if err == io.EOF { //nolint:errorlint // as above
			return append(text, more[:n]...), true, nil
		} else if err != nil {
			return nil, false, err
		}
		if i := bytes.LastIndexByte(more, '\n'); i >= 0 {
			return append(text, more[:i+1]...), false, nil
		}
	}
	return nil, false, fmt.Errorf("its first line has more than %d bytes", maxFirstLineBytes)
}
