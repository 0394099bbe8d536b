package input

import (
	"context"
	"errors"

	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/files/content"
	"fletch/internal/base/plan"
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
	return text[:n], stored, errors.Join(err, f.Close())
}
