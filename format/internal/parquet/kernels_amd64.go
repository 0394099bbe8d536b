//go:build !purego

package parquet

import (
	"math/bits"
	"slices"

	"golang.org/x/sys/cpu"
)

// vectors says that the loops in assembly are used. Tests switch it off, to compare them with those in Go.
var vectors = cpu.X86.HasAVX2

// maxVectorWidth is how many bits an integer may have that begins at any bit of four bytes.
const maxVectorWidth = 25

// layout says where eight packed integers are, once the second four are loaded from the middle of their bytes.
type layout struct {
	bytes        [8][4]uint8
	shifts, mask [8]uint32
}

var layouts = func() (byWidth [maxVectorWidth + 1]layout) {
	for width := range byWidth {
		for i := range 8 {
			first := uint8(i*width/8 - i/4*(width/2))
			l := &byWidth[width]
			l.bytes[i], l.shifts[i], l.mask[i] = [4]uint8{first, first + 1, first + 2, first + 3}, uint32(i*width%8), 1<<width-1
		}
	}
	return byWidth
}()

// unpackGroups unpacks groups of eight integers for as long as that is fast, and returns the number of integers. It may read all of the
// capacity of src.
func unpackGroups(dst []uint32, src []byte, width int) int {
	if !vectors || width > maxVectorWidth {
		return 0
	}
	groups := len(dst) / 8
	if groups*width+32 > cap(src) {
		groups = max(cap(src)-32, 0) / width
	}
	if groups > 0 {
		unpackAVX2(&dst[0], &src[0], groups, width, &layouts[width])
	}
	return 8 * groups
}

// greatest is slices.Max.
func greatest(values []uint32) uint32 {
	if !vectors || len(values) < 8 {
		return slices.Max(values)
	}
	return greatestAVX2(&values[0], len(values))
}

// setBits has the numbers of the bits that are set in each byte.
var setBits = func() (byMask [256][8]uint8) {
	for mask := range byMask {
		for n, rest := 0, uint8(mask); rest != 0; n, rest = n+1, rest&(rest-1) {
			byMask[mask][n] = uint8(bits.TrailingZeros8(rest))
		}
	}
	return byMask
}()

// SelectEntries stores the positions of the entries whose verdict is 1, for as long as that is fast. It returns how many entries it has
// tested, and how many it has stored. Each entry has a verdict, and room in dst.
func SelectEntries(dst, entries []uint32, verdicts []uint8) (tested, kept int) {
	if tested = len(entries) &^ 7; !vectors || tested == 0 {
		return 0, 0
	}
	return tested, selectAVX2(&dst[:tested][0], &entries[0], tested, &verdicts[0], &setBits)
}

// skipToPair returns an offset before which no byte a has the byte b at a distance after it. It is that of such a pair, or near the end.
func skipToPair(text []byte, distance int, a, b byte) int {
	if !vectors {
		return 0
	}
	return skipToPairAVX2(text, distance, a, b)
}

// unsnappyShort decodes elements from src[s:] to dst[d:] until one is long or wrong, or either end is near. It returns the new positions.
// In a repetitive block, long elements are so common that copying 64 bytes for each costs less than a branch on the length.
func unsnappyShort(dst, src []byte, d, s int, repetitive bool) (int, int) {
	if repetitive {
		return unsnappyAVX2(dst, src, d, s, &elements, 0)
	}
	return unsnappyAVX2(dst, src, d, s, &elements, 16)
}

// elements has, by the tag of a Snappy element: its length, the high bits of its offset, and the mask of the others. The offset of an element
// that is left to Go is zero.
var elements = func() (byTag [256][4]uint16) {
	for tag := range uint16(256) {
		switch length := tag>>2 + 1; {
		case tag&3 == 1:
			byTag[tag] = [4]uint16{tag>>2&7 + 4, tag >> 5 << 8, 0xff}
		case tag&3 == 2:
			byTag[tag] = [4]uint16{length, 0, 0xffff}
		case tag&3 == 0 && length <= 60:
			byTag[tag] = [4]uint16{length, length} // an offset that passes the checks
		default:
			byTag[tag] = [4]uint16{length}
		}
	}
	return byTag
}()

//go:noescape
func unpackAVX2(dst *uint32, src *byte, groups, width int, l *layout)

//go:noescape
func greatestAVX2(values *uint32, n int) uint32

//go:noescape
func unsnappyAVX2(dst, src []byte, d, s int, elements *[256][4]uint16, short int) (dEnd, sEnd int)

//go:noescape
func skipToPairAVX2(text []byte, distance int, a, b byte) int

//go:noescape
func selectAVX2(dst, entries *uint32, n int, verdicts *uint8, setBits *[256][8]uint8) int
