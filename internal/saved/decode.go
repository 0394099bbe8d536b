package saved

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/engine/batch/frame"
)

const (
	// maxBytes and maxBatches limit what a piece can make a reader allocate. No writer exceeds them.
	maxBytes   = 256 << 20
	maxBatches = 256

	keyDigits = 32
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// decode verifies the content of a piece and returns its batches, which are views of it. It does not use Arrow's reader, which allocates
// whatever the metadata asks for.
func (p piece) decode(content []byte, schema *arrow.Schema) (batches []arrow.Record, err error) {
	if crc32.Checksum(content, castagnoli) != p.sum {
		return nil, errors.New("its checksum does not match")
	}
	// The file has the magic, the schema's message, the batches, an optional end mark, the footer, the footer's length and the magic.
	const headBytes, tailBytes, endMark = 16, 10, "\xff\xff\xff\xff\x00\x00\x00\x00"
	if len(content) < headBytes+tailBytes {
		return nil, errors.New("it is too short")
	}
	begin := headBytes + int(binary.LittleEndian.Uint32(content[headBytes-4:]))
	end := len(content) - tailBytes - int(binary.LittleEndian.Uint32(content[len(content)-tailBytes:]))
	if begin >= end {
		return nil, errors.New("it has no batches")
	}
	for rest := content[begin:end:end]; len(rest) > 0 && string(rest) != endMark; {
		var rec arrow.Record
		if rec, rest, err = frame.DecodeMessage(rest, schema); err != nil {
			return nil, err
		}
		if first, last, err := keyRange(rec); err != nil || first > last || first < p.first || last > p.last {
			return nil, errors.New("its keys do not match its name")
		}
		if batches = append(batches, rec); len(batches) > maxBatches {
			return nil, errors.New("it has too many batches")
		}
	}
	return batches, nil
}

// keyRange returns the smallest and the largest prefix of the keys of rec.
func keyRange(rec arrow.Record) (first, last uint64, err error) {
	keys := rec.Column(0).(*array.String)
	first = math.MaxUint64
	for i := range keys.Len() {
		key := keys.Value(i)
		if len(key) != keyDigits || keys.IsNull(i) || !isHex(key) {
			return 0, 0, errors.New("a key does not have 32 lower-case hexadecimal digits")
		}
		prefix, _ := strconv.ParseUint(key[:keyDigits/2], 16, 64) //nolint:errcheck // checked above
		first, last = min(first, prefix), max(last, prefix)
	}
	return first, last, nil
}

func isHex(text string) bool {
	for _, c := range []byte(text) {
		if c-'0' > 9 && c-'a' > 5 {
			return false
		}
	}
	return true
}
