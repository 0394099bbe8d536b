package csvio

import "unsafe"

// storeMarksInGo stores the offsets of the delimiters and newlines in lines, and returns their number. If isQuoted is set, it leaves out
// those within quotes. It may find marks in the padding after lines, and may overwrite eight more elements of dst.
func storeMarksInGo(dst []uint16, lines []byte, delimiter byte, isQuoted bool, table *[256]wordMarks) (n int) {
	p, marks := unsafe.Pointer(unsafe.SliceData(lines)), unsafe.Pointer(unsafe.SliceData(dst))
	delimiters := uint64(delimiter) * ones
	base, within := uint64(0), uint64(0)
	for at := 0; at < len(lines); at += 8 {
		word := wordAt(p, at)
		low := word &^ tops
		// The top bit of each byte that is not a mark is set.
		others := firstBits((low^delimiters+^uint64(tops))&(low^'\n'*ones+^uint64(tops)) | word)
		if isQuoted {
			// Each bit becomes the parity of the quotes up to its byte.
			quoted := ^firstBits(low^'"'*ones+^uint64(tops)|word) & 0xff
			quoted ^= quoted << 1
			quoted ^= quoted << 2
			quoted ^= quoted<<4 ^ within
			within = -(quoted >> 7 & 1)
			others |= quoted & 0xff
		}
		found := &table[others]
		to := (*[2]uint64)(unsafe.Add(marks, 2*n))
		to[0] = found.first + base
		if found.count > 4 {
			to[1] = found.last + base
		}
		n += found.count
		base += 8 * fours
	}
	return n
}

// firstBits returns the top bits of a word's bytes. That of the first byte becomes bit 0.
func firstBits(word uint64) uint64 { return word & tops * 0x0002040810204081 >> 56 }

// fours has a one in each of four numbers of 16 bits.
const fours = 0x0001000100010001

// wordMarks are the marks in a word: how many there are, and their offsets as eight numbers of 16 bits.
type wordMarks struct {
	first, last uint64
	count       int
}

// marksIn is indexed by the bitmask of a word's bytes that are not marks: bit 0 stands for the first byte.
var marksIn = func() (table [256]wordMarks) {
	for others := range table {
		f := &table[others]
		for i := range uint64(8) {
			if others>>i&1 != 0 {
				continue
			}
			if f.count < 4 {
				f.first |= i << (16 * f.count)
			} else {
				f.last |= i << (16 * (f.count - 4))
			}
			f.count++
		}
	}
	return table
}()
