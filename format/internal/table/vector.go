package table

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"

	"github.com/RoaringBitmap/roaring/v2"
	"golang.org/x/sync/errgroup"

	"fletch/storage"
)

// bitmap has the deleted rows of a file. No writer puts 2^32 rows into one, and 32 bits are much faster.
type bitmap struct{ roaring.Bitmap }

var errManyRows = errors.New("it deletes a row beyond the first 2^32 of a file, which Fletch can't do")

func (b *bitmap) add(row int64) error {
	if row < 0 || row > math.MaxUint32 {
		return Errorf("position %d: %w", row, errManyRows)
	}
	b.Add(uint32(row))
	return nil
}

// Live implements tablescan.Deleted.
func (b *bitmap) Live(dst []uint32, first int64, n int) []uint32 {
	deleted := b.Iterator()
	deleted.AdvanceIfNeeded(uint32(first))
	for row := int64(0); row < int64(n); row++ {
		end := int64(n)
		if first <= math.MaxUint32 && deleted.HasNext() {
			end = min(end, int64(deleted.Next())-first)
		}
		for ; row < end; row++ {
			dst = append(dst, uint32(row))
		}
	}
	return dst
}

const (
	// maxVectorBytes is more than a bitmap of 2^32 rows takes.
	maxVectorBytes = 1 << 30
	// maxVectorReads is how many vectors a task requests at once.
	maxVectorReads = 16
)

// applyVectors reads the targets' deletion vectors.
func (r *reader) applyVectors(targets []*target) error {
	var size int64
	for _, t := range targets {
		if v := t.Vector; v != nil && (v.Length < 0 || v.Length > maxVectorBytes || v.Offset < 0) {
			return Errorf("%s: its deletion vector would have %d bytes at offset %d: the metadata is damaged", t.in.Path, v.Length, v.Offset)
		} else if v != nil {
			size += v.Length + int64(len(v.Inline)) + 1
		}
	}
	if err := r.reserve(int(size)); err != nil || size == 0 {
		return err
	}
	await, join := r.env.Start(func() ([]byte, error) {
		reads, ctx := errgroup.WithContext(r.env.Context)
		reads.SetLimit(maxVectorReads)
		for _, t := range targets {
			if t.Vector != nil {
				reads.Go(func() error { return r.applyVector(ctx, t) })
			}
		}
		return nil, reads.Wait()
	})
	_, cancelled := await()
	_, err := join()
	r.read += size
	return cmp.Or(cancelled, err)
}

func (r *reader) applyVector(ctx context.Context, t *target) (err error) {
	v, data := t.Vector, t.Vector.Inline
	if r.env.Task.Alive(); v.Location != "" {
		if data, err = r.layout.Store.readRange(ctx, v.Location, v.Offset, v.Length); err != nil {
			return fmt.Errorf("%s: read its deletion vector: %w", t.in.Path, err)
		}
		data, err = unframe(data)
	}
	if err == nil {
		err = t.deleted.decode(data)
	}
	if rows := int64(t.deleted.GetCardinality()); err == nil && rows != v.Rows {
		err = fmt.Errorf("it has %d rows instead of %d", rows, v.Rows)
	}
	if err != nil {
		return Errorf("%s: its deletion vector in %s is damaged: %w", t.in.Path, cmp.Or(v.Location, "the log"), err)
	}
	return nil
}

// readRange returns some bytes of a file whose size is unknown.
func (s Store) readRange(ctx context.Context, location string, offset, length int64) (_ []byte, err error) {
	in, err := s.File(location, offset+length)
	if err != nil {
		return nil, err
	}
	in.Offset, in.Length, in.Blocks = offset, length, false
	f, err := storage.OpenRange(ctx, in)
	if err != nil {
		return nil, err
	}
	data := make([]byte, length)
	_, err = io.ReadFull(io.NewSectionReader(f, offset, length), data)
	return data, errors.Join(err, f.Close())
}

// unframe checks the length and the checksum around a stored vector.
func unframe(data []byte) ([]byte, error) {
	if len(data) < 8 || int64(binary.BigEndian.Uint32(data)) != int64(len(data)-8) {
		return nil, errors.New("its length is not the one in the metadata")
	}
	vector := data[4 : len(data)-4]
	if crc32.ChecksumIEEE(vector) != binary.BigEndian.Uint32(data[len(data)-4:]) {
		return nil, errors.New("its checksum is wrong")
	}
	return vector, nil
}

// Both encodings are a list of 32-bit bitmaps, each after four bytes. In the portable one, these are the high bits of its rows. In the one that
// early versions of Delta Lake wrote, they are its size, and its index gives the high bits.
var (
	portableMagic = []byte{0xd1, 0xd3, 0x39, 0x64}
	nativeMagic   = []byte{0xd0, 0xd3, 0x39, 0x64}
)

// decode sets an empty bitmap.
func (b *bitmap) decode(data []byte) error {
	var bitmaps uint64
	portable := len(data) >= 12 && bytes.HasPrefix(data, portableMagic)
	switch {
	case portable:
		bitmaps, data = binary.LittleEndian.Uint64(data[4:]), data[12:]
	case len(data) >= 8 && bytes.HasPrefix(data, nativeMagic):
		bitmaps, data = uint64(binary.LittleEndian.Uint32(data[4:])), data[8:]
	default:
		return errors.New("it begins with no known magic number")
	}
	switch {
	case bitmaps == 0:
		return nil
	case len(data) < 4:
		return io.ErrUnexpectedEOF
	case bitmaps > 1 || portable && binary.LittleEndian.Uint32(data) != 0:
		return errManyRows
	}
	var decoded roaring.Bitmap
	if _, err := decoded.ReadFrom(bytes.NewReader(data[4:])); err != nil {
		return err
	}
	if err := decoded.Validate(); err != nil {
		return err
	}
	b.Bitmap = decoded
	return nil
}
