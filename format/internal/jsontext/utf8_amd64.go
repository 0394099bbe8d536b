//go:build !purego

package jsontext

import (
	"unicode/utf8"

	"golang.org/x/sys/cpu"
)

// isUTF8 is utf8.Valid, which takes as long as all other work on text that is not ASCII. It may read the spare capacity of s.
func isUTF8(s []byte) bool {
	if !cpu.X86.HasAVX2 || cap(s) <= len(s)|31 {
		return utf8.Valid(s)
	}
	return isUTF8AVX2(s, &utf8Tables)
}

// isUTF8AVX2 checks blocks of 32 bytes, up to the one with the byte after s. The algorithm is from Keiser and Lemire, "Validating UTF-8 In Less
// Than One Instruction Per Byte".
//
//go:noescape
func isUTF8AVX2(s []byte, t *vectorTables) bool

// vectorTables are the constants of isUTF8AVX2, which knows their offsets.
type vectorTables struct {
	// faults has a bit for each kind of wrong pairs of bytes: by the high and the low half of the first byte, and the high half of the second.
	faults [3][16]byte
	// Subtracted from a byte, lead3 and lead4 leave the top bit set if it begins at least three or four bytes.
	low, top, lead3, lead4 byte
	// keep has the mask for n bytes at 32-n.
	keep [64]byte
}

var utf8Tables = func() vectorTables {
	// Sets of half bytes, with a bit for each.
	const all, ascii, continuation, lead = 0xffff, 0x00ff, 0x0f00, 0xf000
	t := vectorTables{low: 0x0f, top: 0x80, lead3: 0xe0 - 0x80, lead4: 0xf0 - 0x80}
	for bit, sets := range [8][3]uint16{
		{lead, all, ascii | lead},         // too short
		{ascii, all, continuation},        // too long
		{1 << 0xc, 0x0003, continuation},  // C0, C1: overlong
		{1 << 0xe, 1 << 0x0, 0x0300},      // E0 80 to E0 9F: overlong
		{1 << 0xe, 1 << 0xd, 0x0c00},      // ED A0 to ED BF: a surrogate
		{1 << 0xf, 0xffe1, 1 << 0x8},      // F0 8x: overlong; F5 8x to FF 8x: too large
		{1 << 0xf, 0xfff0, 0x0e00},        // F4 90 to FF BF: too large
		{continuation, all, continuation}, // required in the longer characters, and wrong elsewhere
	} {
		for i, set := range sets {
			for half := range 16 {
				t.faults[i][half] |= byte(set>>half&1) << bit
			}
		}
	}
	for i := range 32 {
		t.keep[i] = 0xff
	}
	return t
}()
