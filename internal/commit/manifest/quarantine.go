package manifest

import (
	"fmt"
	"hash/crc32"

	"fletch/engine/plan"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// newQuarantine describes the file made of committed parts, one after the other. It returns nil if there are none.
func newQuarantine(parts []plan.Part) *Part {
	if len(parts) == 0 {
		return nil
	}
	m := &Part{Name: QuarantineName}
	sum := uint32(0)
	for _, p := range parts {
		m.Rows += p.Rows
		m.Bytes += p.Bytes
		sum = joinCRC(sum, p.CRC32C, p.Bytes)
	}
	m.CRC32C = fmt.Sprintf("%08x", sum)
	return m
}

// joinCRC returns the checksum of two texts, one after the other, from their checksums. n is the length of the second
// text. A CRC is linear: that of the first text followed by n zeros, xor that of n zeros and that of the second text,
// is the result.
func joinCRC(first, second uint32, n int64) uint32 {
	zeros := make([]byte, min(n, 64<<10))
	none := uint32(0)
	for ; n > 0; n -= int64(len(zeros)) {
		zeros = zeros[:min(n, int64(len(zeros)))]
		first, none = crc32.Update(first, castagnoli, zeros), crc32.Update(none, castagnoli, zeros)
	}
	return first ^ none ^ second
}
