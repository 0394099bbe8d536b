// Package frame adds a checksum, a limited length and an explicit end to Arrow IPC messages, which have none of these. A frame is one
// record batch, and a stream is frames followed by an end mark. Every byte is verified before Arrow's metadata is read, because a flipped
// bit there could ask for gigabytes or yield other data.
//
// An Encoder appends the frames of one schema to a buffer. Decode reads one frame whose length is known, and a Reader reads a stream. Both
// sides know the schema. It is not part of a frame, so each frame can be decoded separately.
//
// Decoding copies nothing: the columns of a record are views of the frame's bytes. These bytes must therefore never be changed or reused,
// as strings of user code point into them. Layout: docs/format/frame.md.
package frame

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"
)

const (
	// HeaderBytes is the length of a frame's header.
	HeaderBytes = 24
	// EndBytes is the length of an end mark.
	EndBytes = HeaderBytes + 16
	// MaxBytes limits the length of a frame. A longer one is not written, and no header can make a reader allocate more.
	MaxBytes = 256 << 20
)

// ErrCorrupt means that bytes are not the frame or the stream that was written: they are damaged, truncated, or followed by something else.
// A truncation also matches io.ErrUnexpectedEOF.
var ErrCorrupt = errors.New("corrupt frame")

// ErrTooLarge means that a record does not fit into a frame.
var ErrTooLarge = errors.New("record larger than a frame")

const (
	magic   = 0x52464c46 // "FLFR" in little-endian order
	version = 1

	kindBatch = 1
	kindEnd   = 2
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// header precedes a frame's payload.
type header struct {
	kind   uint8
	length int // of the payload, in bytes
	rows   int
	crc    uint32 // CRC32C of the payload
}

// put writes the header over the first HeaderBytes of b.
func (h header) put(b []byte) {
	binary.LittleEndian.PutUint32(b[0:], magic)
	b[4] = version
	b[5] = h.kind
	binary.LittleEndian.PutUint16(b[6:], 0) // flags
	binary.LittleEndian.PutUint32(b[8:], uint32(h.length))
	binary.LittleEndian.PutUint32(b[12:], uint32(h.rows))
	binary.LittleEndian.PutUint32(b[16:], h.crc)
	binary.LittleEndian.PutUint32(b[20:], crc32.Checksum(b[:20], castagnoli))
}

// parseHeader verifies the header at the start of b, which is at offset in the stream. It checks the header's checksum before it uses any
// field, so a damaged length is never allocated.
func parseHeader(b []byte, offset int64) (header, error) {
	if len(b) < HeaderBytes {
		return header{}, cut(offset, "header")
	}
	if binary.LittleEndian.Uint32(b) != magic {
		return header{}, corrupt(offset, "no frame begins here")
	}
	if crc32.Checksum(b[:20], castagnoli) != binary.LittleEndian.Uint32(b[20:]) {
		return header{}, corrupt(offset, "header checksum")
	}
	h := header{
		kind:   b[5],
		length: int(binary.LittleEndian.Uint32(b[8:])),
		rows:   int(binary.LittleEndian.Uint32(b[12:])),
		crc:    binary.LittleEndian.Uint32(b[16:]),
	}
	switch {
	case b[4] != version:
		return header{}, corrupt(offset, fmt.Sprintf("version %d, expected %d", b[4], version))
	case binary.LittleEndian.Uint16(b[6:]) != 0:
		return header{}, corrupt(offset, "unknown flags")
	case h.length > MaxBytes-HeaderBytes:
		return header{}, corrupt(offset, fmt.Sprintf("length %d exceeds the limit", h.length))
	case h.kind == kindEnd && (h.length != EndBytes-HeaderBytes || h.rows != 0):
		return header{}, corrupt(offset, "malformed end mark")
	case h.kind != kindBatch && h.kind != kindEnd:
		return header{}, corrupt(offset, fmt.Sprintf("kind %d", h.kind))
	case h.rows > math.MaxInt32:
		return header{}, corrupt(offset, "row count")
	}
	return h, nil
}

// verify checks the payload against the header.
func (h header) verify(payload []byte, offset int64) error {
	if crc32.Checksum(payload, castagnoli) != h.crc {
		return corrupt(offset, "payload checksum")
	}
	return nil
}

// Begin appends room for a frame's header. The caller appends a payload, which need not be an Arrow message, and calls Finish.
func Begin(dst []byte) []byte { return append(dst, make([]byte, HeaderBytes)...) }

// Finish pads the frame from start to the end of dst, and writes its header. The frame must not exceed MaxBytes.
func Finish(dst []byte, start, rows int) []byte {
	dst = append(dst, make([]byte, (start-len(dst))&7)...)
	payload := dst[start+HeaderBytes:]
	header{kind: kindBatch, length: len(payload), rows: rows, crc: crc32.Checksum(payload, castagnoli)}.put(dst[start:])
	return dst
}

// AppendEnd appends the mark that ends a stream with that many frames and rows.
func AppendEnd(dst []byte, frames, rows int64) []byte {
	start := len(dst)
	dst = Begin(dst)
	dst = binary.LittleEndian.AppendUint64(dst, uint64(frames))
	dst = binary.LittleEndian.AppendUint64(dst, uint64(rows))
	payload := dst[start+HeaderBytes:]
	header{kind: kindEnd, length: len(payload), crc: crc32.Checksum(payload, castagnoli)}.put(dst[start:])
	return dst
}

// CheckEnd checks that b is the end mark of a stream with that many frames and rows. Offsets in its error count from the start of b.
func CheckEnd(b []byte, frames, rows int64) error {
	h, err := parseHeader(b, 0)
	if err != nil {
		return err
	}
	if h.kind != kindEnd {
		return corrupt(0, "a frame where the end should be")
	}
	if len(b) != EndBytes {
		return corrupt(0, "an end mark of the wrong length")
	}
	return h.checkEnd(b[HeaderBytes:], 0, frames, rows)
}

func (h header) checkEnd(payload []byte, offset, frames, rows int64) error {
	if err := h.verify(payload, offset); err != nil {
		return err
	}
	wantFrames := binary.LittleEndian.Uint64(payload)
	wantRows := binary.LittleEndian.Uint64(payload[8:])
	if wantFrames != uint64(frames) || wantRows != uint64(rows) {
		return corrupt(offset, fmt.Sprintf("end after %d frames and %d rows, %d and %d were written", frames, rows, wantFrames, wantRows))
	}
	return nil
}

func corrupt(offset int64, what string) error {
	return fmt.Errorf("%w: at byte %d: %s", ErrCorrupt, offset, what)
}

func cut(offset int64, what string) error {
	return fmt.Errorf("%w: at byte %d: %s cut short: %w", ErrCorrupt, offset, what, io.ErrUnexpectedEOF)
}
