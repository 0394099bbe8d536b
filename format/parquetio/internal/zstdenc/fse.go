package zstdenc

import (
	"math/bits"
	"slices"
)

const (
	maxSymbols               = 64
	minStateLog, maxStateLog = 5, 9
	// minCodedBytes is how much some decoders require from the beginning of a code's description on.
	minCodedBytes = 4
)

// symbolCounts says how often each symbol of an fseCode occurs.
type symbolCounts [maxSymbols]uint32

// fseCode is a finite state entropy code (RFC 8878, section 4.1). Its states are the numbers from 1<<log up to 2<<log,
// and each symbol has a share of them. Symbols are encoded from the last to the first.
type fseCode struct {
	log    uint // zero if there is only one symbol
	last   int  // the greatest symbol
	shares [maxSymbols]int32
	steps  [maxSymbols]fseStep
	states [1 << maxStateLog]uint16 // sorted by their symbol
}

// fseStep leads from any state to one of a symbol. The state sheds low bits until it is below twice the symbol's
// share.
type fseStep struct {
	shed  uint32 // added to the state, this has the number of those bits in its upper half
	index uint32 // added to what is left of the state, this is an index of states
}

// build makes a code with at most 1<<maxLog states.
func (c *fseCode) build(counts *symbolCounts, maxLog int) {
	c.divideStates(counts, maxLog)
	size := 1 << c.log
	var owners [1 << maxStateLog]uint8
	var next [maxSymbols]int32
	first, at := int32(0), 0
	for symbol, share := range c.shares[:c.last+1] {
		most := int32(c.log) + 1 - int32(bits.Len32(uint32(share)))
		c.steps[symbol] = fseStep{shed: uint32(most<<16 - share<<most), index: uint32(first - share)}
		next[symbol], first = first, first+share
		for range share { // the format prescribes this order
			owners[at], at = uint8(symbol), (at+size/2+size/8+3)&(size-1)
		}
	}
	for i, symbol := range owners[:size] {
		c.states[next[symbol]] = uint16(size + i)
		next[symbol]++
	}
}

// divideStates chooses the number of states, and gives each symbol that occurs at least one.
func (c *fseCode) divideStates(counts *symbolCounts, maxLog int) {
	total, symbols, last := summarize(counts[:])
	if c.log, c.last = 0, last; symbols > 1 {
		c.log = uint(min(max(bits.Len(uint(total))-2, bits.Len(uint(symbols))+1, minStateLog), maxLog))
	}
	shares, left := c.shares[:last+1], int32(1)<<c.log
	for symbol := range shares {
		n := int(counts[symbol])
		shares[symbol] = int32(max((n<<c.log+total/2)/total, min(n, 1)))
		left -= shares[symbol]
	}
	for left != 0 { // the largest shares absorb the rounding errors
		largest := slices.Max(shares)
		change := max(left, -(largest+7)/8)
		shares[slices.Index(shares, largest)] += change
		left -= change
	}
}

// appendDescription adds the shares of a code with several symbols.
func (c *fseCode) appendDescription(dst []byte) []byte {
	buf, w := beginBits(dst, 2*maxSymbols)
	w = w.add(uint64(c.log-minStateLog), 4)
	most := uint64(1)<<c.log + 1 // that the next value can be
	for symbol := 0; symbol <= c.last; symbol++ {
		value, width := uint64(c.shares[symbol])+1, uint(bits.Len64(most))
		switch unused := 1<<width - 1 - most; {
		case value < unused:
			w = w.add(value, width-1)
		case value < 1<<(width-1):
			w = w.add(value, width)
		default:
			w = w.add(value+unused, width)
		}
		if most -= value - 1; value == 1 { // the number of further absent symbols follows, in threes
			absent := slices.IndexFunc(c.shares[symbol+1:], func(share int32) bool { return share > 0 })
			for symbol += absent; absent >= 0; absent -= 3 {
				w = w.add(uint64(min(absent, 3)), 2)
			}
		}
		w = w.flush(buf)
	}
	return w.end(buf)
}

// begin returns the state for the last symbol. It is one after which a decoder needs more bits, by which the decoder
// of Huffman weights finds their end.
func (c *fseCode) begin(symbol uint8) uint32 {
	return uint32(c.states[c.steps[symbol].index+uint32(c.shares[symbol])])
}

// encode returns the state for the previous symbol, and the n bits that lead back from it.
func (c *fseCode) encode(state uint32, symbol uint8) (next uint32, shed uint64, n uint) {
	step := &c.steps[symbol%maxSymbols]
	n = uint((state + step.shed) >> 16 & 15)
	return uint32(c.states[(state>>n+step.index)%(1<<maxStateLog)]), uint64(state & (1<<n - 1)), n
}

// end returns the bits of the state in which the decoder begins.
func (c *fseCode) end(state uint32) (value uint64, n uint) { return uint64(state) - 1<<c.log, c.log }
