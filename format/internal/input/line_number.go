package input

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"

	"fletch/internal/base/plan"
)

// LineAt returns the number of the line that contains an offset of a file's text. It reads the file from the beginning,
// because nothing else counts lines. Meanwhile it calls alive.
func LineAt(ctx context.Context, in plan.FileRange, offset int64, alive func()) (line int64, err error) {
	f, err := Open(ctx, in)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	line = 1
	buf := make([]byte, headBytes)
	for f.Pos() < offset {
		alive()
		n, eof, err := f.Fill(buf[:min(offset-f.Pos(), headBytes)])
		if err == nil {
			err = ctx.Err()
		}
		if err != nil || eof && f.Pos() < offset {
			return 0, cmp.Or(err, io.ErrUnexpectedEOF)
		}
		line += int64(bytes.Count(buf[:n], []byte{'\n'}))
	}
	return line, nil
}
