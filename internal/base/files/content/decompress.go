package content

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"

	"golang.org/x/sync/semaphore"
)

// windows limits the memory of all calls of Decompress in the process. Even a tiny file of xz needs a window of 8 MiB.
var windows = semaphore.NewWeighted(2 * MaxWindowBytes)

// Decompress returns at most limit bytes of a file's text. start is the file's beginning, with at least HeadBytes unless
// that is all, and rest follows it. As for the formats, the content decides whether the file is compressed, and not the
// name. If it is not, or is damaged before its text begins, the result is start. Later damage only ends the text.
//
// The error is one of rest or of the context. Many goroutines may call Decompress at once.
func Decompress(ctx context.Context, start []byte, rest io.Reader, limit int64) ([]byte, error) {
	compression := CompressionOf(start[:min(len(start), HeadBytes)])
	if compression == Uncompressed {
		return start, nil
	}
	window := int64(compression.Window(start))
	if err := windows.Acquire(ctx, window); err != nil {
		return nil, err
	}
	defer windows.Release(window)
	stored := &failures{Reader: io.MultiReader(bytes.NewReader(start), rest)}
	plain, err := compression.Open(bufio.NewReaderSize(stored, 2*HeadBytes), nil)
	var text []byte
	if err == nil {
		text, err = io.ReadAll(io.LimitReader(plain, limit))
	}
	if err != nil && len(text) == 0 {
		return start, stored.err
	}
	return text, stored.err
}

// failures tells the errors of a file from those of its content.
type failures struct {
	io.Reader
	err error
}

func (r *failures) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if !errors.Is(err, io.EOF) {
		r.err = cmp.Or(r.err, err)
	}
	return n, err
}
