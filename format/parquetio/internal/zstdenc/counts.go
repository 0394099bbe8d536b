package zstdenc

import "math/bits"

// byteCounts says how often each byte occurs.
type byteCounts [256]uint32

func (c *byteCounts) add(data []byte) {
	for ; len(data) >= 8; data = data[8:] {
		c[data[0]]++
		c[data[1]]++
		c[data[2]]++
		c[data[3]]++
		c[data[4]]++
		c[data[5]]++
		c[data[6]]++
		c[data[7]]++
	}
	for _, b := range data {
		c[b]++
	}
}

// estimate sets counts that are about proportional to those of the data, and positive for each byte that it has.
// If a sample has nearly all bytes, it costs little to assume that the others occur too.
func (c *byteCounts) estimate(data []byte) {
	const pieces, pieceBytes, nearlyAll = 16, 512, 240
	if *c = (byteCounts{}); len(data) < 2*pieces*pieceBytes {
		c.add(data)
		return
	}
	step := len(data) / pieces
	for i := range pieces {
		c.add(data[i*step:][:pieceBytes])
	}
	if _, symbols, _ := summarize(c[:]); symbols >= nearlyAll {
		for b := range c {
			c[b]++
		}
		return
	}
	for i := range pieces {
		c.add(data[i*step:][pieceBytes:step])
	}
	c.add(data[pieces*step:])
}

// summarize returns the sum of the counts, how many symbols occur, and the greatest of these.
func summarize(counts []uint32) (total, symbols, last int) {
	for symbol, n := range counts {
		if n > 0 {
			total, symbols, last = total+int(n), symbols+1, symbol
		}
	}
	return total, symbols, last
}

// entropyBits returns about how many bits the best code needs for symbols with these counts.
func entropyBits(counts []uint32) int {
	total, sum := 0, 0
	for _, n := range counts {
		total, sum = total+int(n), sum+int(n)*log2(int(n))
	}
	return (total*log2(total) - sum) >> fractionBits
}

const fractionBits = 16

// log2 approximates the logarithm as a fixed-point number, by a parabola between powers of two. Floats could round
// differently on other processors.
func log2(n int) int {
	const one = 1 << fractionBits
	whole := bits.Len(uint(n|1)) - 1
	x := n << fractionBits >> whole & (one - 1)
	return whole*one + x + x*(one-x)*11/32>>fractionBits
}
