package protoio

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math"
	"math/bits"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"fletch/internal/base/files/content"
)

// head is the beginning of a file.
type head struct {
	bytes   []byte
	isWhole bool // the file ends with it
	message protoreflect.MessageDescriptor
}

// otherFormat says what the file seems to be and what to do about it, or returns "" if it may hold delimited messages,
// perhaps damaged ones. trusted reports whether its zeros are known to be empty messages.
func (h head) otherFormat(trusted func() bool) string {
	const byHand = "read it with fileio.Process"
	own := h.frames(binary.Uvarint)
	// The leading zeros of such lengths would pass for empty messages, so these files may seem flawless.
	for _, width := range []int{4, 5} { // gRPC puts a zero before the length
		other := h.frames(fixedLength(width, binary.BigEndian))
		if !other.flawed && other.whole > 0 && (own.flawed || !trusted()) {
			return "messages after big-endian lengths of four bytes, as gRPC and Java's writeInt frame them: " +
				byHand + ", or give Read the option protoio.EmptyMessages() if its zeros are messages without fields"
		}
	}
	if !own.flawed {
		return ""
	}
	littleEndian := h.frames(fixedLength(4, binary.LittleEndian))
	switch is := content.NotText(h.bytes); {
	case is != "":
		return is
	case content.SurelyCompressed(h.bytes):
		return "a file that was compressed twice: decompress it once"
	case h.isTFRecord():
		return "a TFRecord file, whose records have checksums and lengths of eight bytes: " + byHand
	case own.beginsWell || h.hasSecondMessage(): // the other signs are too weak against these
	case !littleEndian.flawed && littleEndian.beginsWell:
		return "messages after little-endian lengths of four bytes: " + byHand
	case h.isText():
		return "text: read JSON with jsonio.Read, CSV with csvio.Read, and other text with textio.Read"
	case isPlausible(h.bytes, h.isWhole, h.message):
		return "a single message without a length: read it with fileio.Read, and decode it with proto.Unmarshal"
	}
	return ""
}

// lengthParser returns the length at the beginning of data and its size, as binary.Uvarint does.
type lengthParser func(data []byte) (length uint64, size int)

// fixedLength parses a length of four bytes and less than 16 MiB. Zeros before it fill the width.
func fixedLength(width int, order binary.ByteOrder) lengthParser {
	return func(data []byte) (uint64, int) {
		if len(data) < width {
			return 0, 0
		}
		length := order.Uint32(data[width-4:])
		if length >= 1<<24 || !bytes.HasPrefix(hole[:], data[:width-4]) {
			return 0, -1
		}
		return uint64(length), width
	}
}

// framing is what a head has if its lengths are parsed in one way.
type framing struct {
	flawed     bool // a length is invalid, or a message is malformed or exceeds the file
	beginsWell bool // the first message that is not empty is plausible
	whole      int  // the complete messages that are not empty, before any flaw
}

func (h head) frames(parse lengthParser) (f framing) {
	for data := h.bytes; len(data) > 0; {
		length, size := parse(data)
		if size <= 0 || length > math.MaxInt32 {
			f.flawed = size != 0 || h.isWhole
			return f
		}
		data = data[size:]
		message := data[:min(int(length), len(data))]
		isComplete := len(message) == int(length)
		if f.whole == 0 && length > 0 {
			f.beginsWell = isPlausible(message, isComplete, h.message)
		}
		if !isWellFormed(message, isComplete) || !isComplete && h.isWhole {
			f.flawed = true
			return f
		}
		if isComplete && length > 0 {
			f.whole++
		}
		data = data[len(message):]
	}
	return f
}

// hasSecondMessage reports whether a plausible message follows the first one, whatever that holds.
func (h head) hasSecondMessage() bool {
	_, n := protowire.ConsumeBytes(h.bytes)
	if n < 0 {
		return false
	}
	second, n := protowire.ConsumeBytes(h.bytes[n:])
	return n > 0 && isPlausible(second, true, h.message)
}

// isTFRecord reports whether the head begins with a length of eight bytes and its masked checksum.
func (h head) isTFRecord() bool {
	if len(h.bytes) < 12 {
		return false
	}
	sum := crc32.Checksum(h.bytes[:8], crc32.MakeTable(crc32.Castagnoli))
	return binary.LittleEndian.Uint32(h.bytes[8:]) == bits.RotateLeft32(sum, -15)+0xa282ead8
}

// isText reports whether the head has a byte order mark, or no control characters but those of text. A few bytes prove
// nothing.
func (h head) isText() bool {
	_, mark := content.Marked(h.bytes)
	isControl := func(r rune) bool { return r < ' ' && r != '\t' && r != '\n' && r != '\r' }
	return mark > 0 || len(h.bytes) > 2 && !bytes.ContainsFunc(h.bytes, isControl)
}
