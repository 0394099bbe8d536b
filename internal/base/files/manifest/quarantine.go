package manifest

import (
	"fmt"
	"hash/crc32"

	"fletch/internal/base/plan"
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
// text.
func joinCRC(first, second uint32, n int64) uint32 { return multiply(first, shiftBy(n)) ^ second }

// A CRC is a polynomial over GF(2), modulo that of Castagnoli. Its highest bit is the coefficient of x^0.
const one uint32 = 1 << 31

// shiftBy returns x^(8n). That is the factor with which a text's checksum enters that of a text with n more bytes.
func shiftBy(n int64) uint32 {
	power := one
	for square := one >> 8; n > 0; n >>= 1 {
		if n&1 != 0 {
			power = multiply(power, square)
		}
		square = multiply(square, square)
	}
	return power
}

func multiply(a, b uint32) (product uint32) {
	for ; a != 0; a <<= 1 {
		if a&one != 0 {
			product ^= b
		}
		b = b>>1 ^ (b&1)*crc32.Castagnoli // times x
	}
	return product
}
