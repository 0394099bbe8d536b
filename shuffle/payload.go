package shuffle

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/pierrec/lz4/v4"

	"fletch/engine/batch/frame"
	"fletch/engine/batch/gather"
)

// The first four bytes of a frame's payload say what it is. Any other payload is an Arrow message. A worker serves frames without looking
// at their payload, so only the job's own processes have to know these.
const (
	packedMagic = 0x4b504c46 // "FLPK" in little-endian order
	lz4Magic    = 0x5a4c4c46 // "FLLZ"
	lz4Header   = 12         // the magic and two lengths
	magicBytes  = 4
)

const (
	// A frame is packed if it has at most packedRows and, for each column, less than packedColumnBytes. Up to there, copying the rows
	// costs less than building an Arrow message and a record for them.
	packedRows        = 1024
	packedColumnBytes = 4 << 10
	// A record that is merged from packed frames ends when it reaches one of these sizes.
	mergedRows  = 4096
	mergedBytes = 256 << 10
	maxLZ4Bytes = 2 * maxFrameBytes
	mergerBytes = 3 * mergedBytes // the most that a decoder keeps for merging; buffers grow by doubling
)

// appendFrame appends the rows of b as a frame.
func (p *Port) appendFrame(dst []byte, b *gather.Builder) ([]byte, error) {
	if b.Rows() > packedRows || b.Bytes() >= int64(p.schema.NumFields())*packedColumnBytes {
		return p.encoder.Append(dst, b.Record())
	}
	start := len(dst)
	dst = binary.LittleEndian.AppendUint32(frame.Begin(dst), packedMagic)
	return frame.Finish(b.Pack(dst), start, b.Rows()), nil
}

// compressFrame compresses the frame at the end of dst, if that saves an eighth. It leaves a large row alone, to save memory.
func compressFrame(dst []byte, start, rows int) []byte {
	payload := dst[start+frame.HeaderBytes:]
	if len(payload) > maxLZ4Bytes {
		return dst
	}
	dst = slices.Grow(dst, len(payload))
	block := dst[len(dst):][:len(payload)*7/8]
	n, err := lz4.CompressBlock(payload, block, nil)
	if err != nil || n == 0 || lz4Header+n > len(block) { // it does not fit
		return dst
	}
	dst = frame.Begin(dst[:start])
	for _, v := range []int{lz4Magic, len(payload), n} {
		dst = binary.LittleEndian.AppendUint32(dst, uint32(v))
	}
	return frame.Finish(append(dst, block[:n]...), start, rows)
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

// decoder turns the frames of a Reader into records. It merges consecutive packed frames, because operators have a fixed cost for each
// record.
type decoder struct {
	schema *arrow.Schema
	source *gather.Source  // nil before the first packed frame
	merged *gather.Builder // likewise
	record arrow.Record    // follows merged; nil if there is none
}

// firstRows is 0, 1, 2 and so on.
var firstRows = func() (rows [packedRows]uint32) {
	for i := range rows {
		rows[i] = uint32(i)
	}
	return rows
}()

// add verifies and decodes a frame, and returns the number of its rows. The decoder must not be full. After an error it has the same rows
// as before.
func (d *decoder) add(b []byte) (rows int, err error) {
	payload, rows, err := frame.Payload(b)
	if len(payload) >= lz4Header && err == nil && binary.LittleEndian.Uint32(payload) == lz4Magic {
		payload, err = decompress(payload)
	}
	if err != nil {
		return 0, err
	}
	if len(payload) >= magicBytes && binary.LittleEndian.Uint32(payload) == packedMagic {
		return rows, d.merge(payload[magicBytes:], rows)
	}
	d.record, err = frame.DecodePayload(payload, rows, d.schema)
	return rows, err
}

func (d *decoder) merge(packed []byte, rows int) error {
	if rows == 0 || rows > packedRows {
		return fmt.Errorf("a packed frame of %d rows", rows)
	}
	if d.source == nil {
		d.source = gather.NewSource(d.schema)
	}
	padding, err := d.source.Unpack(packed, rows)
	if err == nil && len(padding) >= 8 {
		err = errors.New("a packed frame has more columns than the schema")
	}
	if err == nil && d.merged == nil {
		d.merged, err = gather.NewBuilder(d.schema)
	}
	if err == nil {
		d.merged.Append(d.source, firstRows[:rows])
	}
	return err
}

// full reports whether the next record is complete.
func (d *decoder) full() bool {
	return d.record != nil || d.merged != nil && (d.merged.Rows() >= mergedRows || d.merged.Bytes() >= mergedBytes)
}

// take returns the next record, or nil if the decoder has no rows.
func (d *decoder) take() (rec arrow.Record) {
	if d.merged != nil && d.merged.Rows() > 0 {
		return d.merged.Take(mergerBytes)
	}
	rec, d.record = d.record, nil
	return rec
}
