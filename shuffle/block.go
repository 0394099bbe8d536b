package shuffle

import (
	"context"
	"fmt"

	"fletch/internal/base/data/extent"
	"fletch/internal/base/data/frame"
)

// Block is a block of a File in the form that another machine gets: a header that describes it, then its extents as they are in the file.
// The header is a unit. So is each frame, the last one together with the end mark that follows. A receiver can only use whole units.
type Block struct {
	Header  []byte
	file    *File
	extents []extent.Extent
	length  int64
}

// Section is a byte range of a file.
type Section struct{ Offset, Length int64 }

// Block returns a block of the output. It may have to read the file's index.
func (f *File) Block(exchange, partition int) (*Block, error) {
	if damage := f.damage.Load(); damage != nil {
		return nil, *damage
	}
	extents, err := f.extents(exchange, partition)
	if err != nil {
		return nil, err
	}
	h := blockHeader{attempt: f.attempt, exchange: exchange, partition: partition, extents: extents}
	b := &Block{Header: h.appendTo(make([]byte, 0, 64)), file: f, extents: extents}
	b.length = int64(len(b.Header))
	for _, e := range extents {
		b.length += e.Length()
	}
	return b, nil
}

// File returns the file that the block is part of.
func (b *Block) File() *File { return b.file }

// Length returns the bytes of the header and all extents.
func (b *Block) Length() int64 { return b.length }

// Boundary returns where the first unit ends that reaches n, which is at most Length.
func (b *Block) Boundary(n int64) int64 {
	end := int64(len(b.Header))
	for _, e := range b.extents {
		if end+e.Length() < n {
			end += e.Length()
			continue
		}
		for _, f := range e.Frames {
			if end >= n {
				return end
			}
			end += int64(f)
		}
		return end + frame.EndBytes
	}
	return end
}

// Sections returns where in the file the bytes from lo to hi-1 are. These count from the end of the block's header.
func (b *Block) Sections(lo, hi int64) []Section {
	var out []Section
	start := int64(0) // of the extent
	for _, e := range b.extents {
		end := start + e.Length()
		if from, to := max(lo, start), min(hi, end); from < to {
			out = append(out, Section{Offset: e.Offset + from - start, Length: to - from})
		}
		start = end
	}
	return out
}

// Verify reads the block and checks every frame and end mark. The context ends it early. Once Verify has found damage, the File returns no
// more blocks.
func (b *Block) Verify(ctx context.Context) error {
	err := b.verify(ctx)
	if err != nil && ctx.Err() == nil && !Exhausted(err) {
		b.file.damage.Store(&err)
	}
	return err
}

func (b *Block) verify(ctx context.Context) error {
	if len(b.extents) == 0 {
		return nil
	}
	file, err := b.file.open()
	if err != nil {
		return err
	}
	defer file.Close()
	for rest := extent.NewCursor(b.extents, portionBytes); !rest.Done(); {
		if err := ctx.Err(); err != nil {
			return err
		}
		frames, err := rest.Read(file)
		if err != nil {
			return fmt.Errorf("%s: %w", b.file.name, err)
		}
		for _, f := range frames {
			if err := frame.Verify(f.Bytes); err != nil {
				return fmt.Errorf("%s: frame at byte %d: %w", b.file.name, f.Offset, err)
			}
		}
	}
	return nil
}
