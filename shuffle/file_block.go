package shuffle

import (
	"fmt"

	"fletch/shuffle/extent"
)

// portionBytes is how much of a block is read at once.
const portionBytes = 1 << 20

// ReadBytes is the memory that a Reader takes for blocks in files: the current portion and the next one.
const ReadBytes = 2 * portionBytes

// fileBlock is the unread rest of a block in a file. The file is open only while a portion is read, so a Reader can be abandoned at any
// moment.
type fileBlock struct {
	file      *File
	partition int
	rows      int64 // of the whole block
	left      extent.Cursor
}

func newFileBlock(file *File, partition int, extents []extent.Extent) *fileBlock {
	b := &fileBlock{file: file, partition: partition, left: extent.NewCursor(extents, portionBytes)}
	for _, e := range extents {
		b.rows += e.Rows
	}
	return b
}

// read reads the next portion.
func (b *fileBlock) read() ([]extent.Frame, error) {
	f, err := b.file.open()
	if err != nil {
		return nil, err
	}
	defer f.Close()
	frames, err := b.left.Read(f)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", b.file.name, err)
	}
	return frames, nil
}
