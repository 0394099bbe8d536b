package input

import (
	"bytes"
	"context"
	"io"
	"strings"

	"golang.org/x/text/encoding"

	"fletch/internal/base/files/content"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/readnotes"
	"fletch/internal/base/plan"
)

// endOfLine returns where the text of a file ends that had the given size when it was listed. If the file has grown
// since, the text includes the rest of the line that was incomplete then. Compressed files are written as a whole.
func endOfLine(ctx context.Context, file provider.File, in plan.FileRange, head []byte, named encoding.Encoding) (int64, error) {
	listed := in.Size
	isFinal := file.Size() == listed && strings.Contains(in.Path, "://") // objects don't grow
	if isFinal || listed == 0 || content.CompressionOf(head) != content.Uncompressed {
		return listed, nil
	}
	e, _ := encodingOf(head, named)
	newline, err := e.NewEncoder().String("\n")
	if err != nil {
		return 0, err
	}
	if newline == "\n" && content.ReturnsOnly(head, listed > int64(len(head))) {
		newline = "\r"
	}
	width := int64(len(newline))
	buf := make([]byte, 64<<10)
	for at := (listed - 1) / width * width; at < file.Size(); at += int64(len(buf)) { // from the last character
		n, err := file.ReadAt(buf, at)
		if err != nil && err != io.EOF { //nolint:errorlint // ReadAt does not wrap io.EOF
			return 0, err
		}
		for i := 0; i < n; i += len(newline) {
			if bytes.HasPrefix(buf[i:n], []byte(newline)) {
				return at + int64(i) + width, nil
			}
		}
	}
	readnotes.NoteUnended(ctx, readnotes.Unended{File: in, End: file.Size()})
	return file.Size(), nil
}

// watchLastLine notes if the file ends within the line that was its last one when it was listed. text is what has just
// been read of a plain file.
func (f *File) watchLastLine(text []byte) {
	if f.pos < f.in.Size || len(text) == 0 || f.lastLineEnded {
		return
	}
	fromListedEnd := text[max(0, int64(len(text))-(f.pos-f.in.Size)-1):]
	f.lastLineEnded = bytes.IndexByte(fromListedEnd, '\n') >= 0
	if !f.lastLineEnded && f.pos == f.size {
		readnotes.NoteUnended(f.ctx, readnotes.Unended{File: f.in, End: f.size})
	}
}
