package saved

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/internal/base/data/frame"
)

const (
	// maxBytes and maxBatches limit what a segment can make a reader allocate. No writer exceeds them.
	maxBytes   = 256 << 20
	maxBatches = 256

	keyDigits = 32
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// decode verifies the content of a segment and returns its batches, which are views of it. It does not use Arrow's reader, which allocates
// whatever the metadata asks for.
func (s *Store) decode(p segment, content []byte) (batches []arrow.Record, err error) {
	if crc32.Checksum(content, castagnoli) != p.sum {
		return nil, errors.New("its checksum does not match")
	}
	// The file has the magic, the schema's message, the batches, an optional end mark, the footer, the footer's length and the magic.
	const headBytes, endMark = 16, "\xff\xff\xff\xff\x00\x00\x00\x00"
	if len(content) < headBytes+tailBytes {
		return nil, errors.New("it is too short")
	}
	begin := headBytes + int(binary.LittleEndian.Uint32(content[headBytes-4:]))
	end := len(content) - tailBytes - int(binary.LittleEndian.Uint32(content[len(content)-tailBytes:]))
	if begin >= end {
		return nil, errors.New("it has no batches")
	}
	zones, err := zonesOf(content[end:])
	if err != nil {
		return nil, err
	}
	for rest := content[begin:end:end]; len(rest) > 0 && string(rest) != endMark; {
		var rec arrow.Record
		if rec, rest, err = frame.DecodeMessage(rest, s.stored); err != nil {
			return nil, err
		}
		if first, last, err := keyRange(rec); err != nil || first < p.first || last > p.last {
			return nil, errors.New("its keys do not match its name")
		}
		if batches = append(batches, fromFile(zones.Restore(rec), s.cfg.Schema)); len(batches) > maxBatches {
			return nil, errors.New("it has too many batches")
		}
	}
	return batches, nil
}

// keyRange returns the smallest and the largest prefix of the keys of rec. It is an error if there are none.
func keyRange(rec arrow.Record) (first, last uint64, err error) {
	keys := rec.Column(0).(*array.String)
	var least, most string
	for i := range keys.Len() {
		key := keys.Value(i)
		if len(key) != keyDigits || keys.IsNull(i) || strings.TrimLeft(key, "0123456789abcdef") != "" {
			return 0, 0, errors.New("a key does not have 32 lower-case hexadecimal digits")
		}
		if key = key[:keyDigits/2]; i == 0 {
			least, most = key, key
		}
		least, most = min(least, key), max(most, key)
	}
	if first, err = strconv.ParseUint(least, 16, 64); err == nil {
		last, err = strconv.ParseUint(most, 16, 64)
	}
	return first, last, err
}
