package content

import (
	"bufio"
	"compress/gzip"
	"io"
)

// Decompress returns the text of a file as its format reads it. compressed is false if that is the file as it is stored.
func Decompress(name string, file *bufio.Reader) (text io.Reader, compressed bool, _ error) {
	if head, _ := file.Peek(16); !IsGzip(head) { //nolint:errcheck // the next read returns the error
		return file, false, nil
	}
	text, err := gzip.NewReader(file)
	return text, true, err
}
