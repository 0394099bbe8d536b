package input

import (
	"bytes"
	"fmt"
	"io"

	"fletch/storage/content"
)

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
