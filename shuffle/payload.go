package shuffle

import (
	"encoding/binary"
	"errors"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/pierrec/lz4/v4"

	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/frame"
	"fletch/internal/base/data/gather"
	"fletch/internal/base/data/zone"
)

// The first four bytes of a frame's payload say what it is. A worker serves frames without looking
// at their payload, so only the job's own processes have to know these.
const (
	packedMagic = 0x4b504c46 // "FLPK" in little-endian order
	lz4Magic    = 0x5a4c4c46 // "FLLZ"
	zonesMagic  = 0x5a544c46 // "FLTZ"
	lz4Header   = 12         // the magic and two lengths
	magicBytes  = 4
)

const (
	// smallFrameBytes is the size below which a frame is merged with its neighbours, because operators have a fixed cost
	// for each record.
	smallFrameBytes = 64 << 10
	// A record that is merged from small frames ends when it reaches one of these sizes.
	mergedRows  = 4096
	mergedBytes = 256 << 10
	maxLZ4Bytes = 2 * maxFrameBytes
	mergerBytes = 3 * mergedBytes // about the most that a decoder keeps for merging
)

// frameLength returns the bytes of a measured piece's frame.
func frameLength(piece *gather.Piece) int {
	return (frame.HeaderBytes + magicBytes + piece.Bytes + 7) &^ 7
}

// compressFrame compresses an unfinished frame in place, if that saves an eighth. It leaves a large row alone, to save memory.
func compressFrame(dst []byte) []byte {
	payload := dst[frame.HeaderBytes:]
	if len(payload) > maxLZ4Bytes {
		return dst
	}
	block := bufpool.Get(len(payload) * 7 / 8)
	defer bufpool.Put(block)
	n, err := lz4.CompressBlock(payload, block, nil)
	if err != nil || n == 0 || lz4Header+n > len(block) { // it does not fit
		return dst
	}
	dst = dst[:frame.HeaderBytes]
	for _, v := range []int{lz4Magic, len(payload), n} {
		dst = binary.LittleEndian.AppendUint32(dst, uint32(v))
	}
	return append(dst, block[:n]...)
}

// decompress returns the payload inside a compressed one.
func decompress(payload []byte) ([]byte, error) {
	length, n := binary.LittleEndian.Uint32(payload[4:]), binary.LittleEndian.Uint32(payload[8:])
	if length <= maxLZ4Bytes && int(n) <= len(payload)-lz4Header {
		inner := make([]byte, length)
		if got, err := lz4.UncompressBlock(payload[lz4Header:][:n], inner); err == nil && got == len(inner) {
			return inner, nil
		}
	}
	return nil, errors.New("a compressed frame does not agree with its lengths")
}

// decoder turns the frames of a Reader into records.
type decoder struct {
	small *gather.Unpacker
	large *gather.Unpacker // a single frame, which follows the small ones
	// zones is for the frame that was added last. Unless it is empty, that frame is not merged with others.
	zones zone.Renumbering
}

func newDecoder(schema *arrow.Schema) decoder {
	return decoder{small: gather.NewUnpacker(schema, frame.MaxBytes), large: gather.NewUnpacker(schema, frame.MaxBytes)}
}

// add verifies and decodes a frame, and returns the number of its rows. The decoder must not be full. After an error it has the same rows
// as before.
func (d *decoder) add(b []byte) (rows int, err error) {
	payload, rows, err := frame.Payload(b)
	if len(payload) >= lz4Header && err == nil && binary.LittleEndian.Uint32(payload) == lz4Magic {
		payload, err = decompress(payload)
	}
	if len(payload) >= magicBytes && err == nil && binary.LittleEndian.Uint32(payload) == zonesMagic {
		payload, err = d.zones.Learn(payload[magicBytes:])
	}
	if err != nil {
		return 0, err
	}
	if rows == 0 || len(payload) < magicBytes || binary.LittleEndian.Uint32(payload) != packedMagic {
		return 0, errors.New("a frame without packed rows")
	}
	if len(payload) < smallFrameBytes && len(d.zones) == 0 {
		return rows, d.small.Add(payload[magicBytes:], rows)
	}
	return rows, d.large.Add(payload[magicBytes:], rows)
}

// full reports whether the next record is complete.
func (d *decoder) full() bool {
	return d.large.Rows() > 0 || d.small.Rows() >= mergedRows || d.small.Bytes() >= mergedBytes
}

// take returns the next record, or nil if the decoder has no rows.
func (d *decoder) take() arrow.Record {
	switch {
	case d.small.Rows() > 0:
		return d.small.Take()
	case d.large.Rows() > 0:
		return d.zones.Apply(d.large.Take())
	default:
		return nil
	}
}
