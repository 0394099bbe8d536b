package zstdenc

import "slices"

// maxCodeBits is the length of the longest Huffman code that the format allows.
const maxCodeBits = 11

// huffmanCode is the code of a block's literals (RFC 8878, section 4.2).
type huffmanCode struct {
	lengths [256]uint8 // zero for bytes that don't occur
	codes   [256]uint64
	longest uint8
	last    int // the greatest byte that occurs
}

// build makes the code for at least two different bytes.
func (h *huffmanCode) build(counts *byteCounts) {
	leaves, total := make([]uint32, 0, len(counts)), uint32(0)
	for b, n := range counts {
		if n > 0 {
			leaves, total, h.last = append(leaves, n<<8|uint32(b)), total+n, b
		}
	}
	slices.Sort(leaves)
	// Rare bytes count as more frequent, until their codes are short enough.
	for least := total>>maxCodeBits + 1; ; least += least/2 + 1 {
		if h.setLengths(leaves, least); h.longest <= maxCodeBits {
			break
		}
	}
	// The format numbers the codes from the longest to the shortest.
	var perLength, next [maxCodeBits + 1]uint64
	for _, n := range h.lengths {
		perLength[n]++
	}
	for n := h.longest; n > 1; n-- {
		next[n-1] = (next[n] + perLength[n]) / 2
	}
	for b, n := range h.lengths {
		h.codes[b] = next[n]
		next[n]++
	}
}

// setLengths builds Huffman's tree. The leaves are sorted, and each has a count above its byte. The inner nodes arise
// in order too, so the lightest node is always the first leaf or the first inner node that has no parent.
func (h *huffmanCode) setLengths(leaves []uint32, least uint32) {
	var nodes [2 * 256]struct {
		weight uint32
		parent uint16
		depth  uint8
	}
	for i, leaf := range leaves {
		nodes[i].weight = max(leaf>>8, least)
	}
	leaf, inner, root := 0, len(leaves), 2*len(leaves)-2
	for parent := len(leaves); parent <= root; parent++ {
		for range 2 {
			child := inner
			if leaf < len(leaves) && (inner == parent || nodes[leaf].weight <= nodes[inner].weight) {
				child = leaf
				leaf++
			} else {
				inner++
			}
			nodes[child].parent = uint16(parent)
			nodes[parent].weight += nodes[child].weight
		}
	}
	for i := root - 1; i >= 0; i-- {
		nodes[i].depth = nodes[nodes[i].parent].depth + 1
	}
	h.lengths, h.longest = [256]uint8{}, nodes[0].depth
	for i, leaf := range leaves {
		h.lengths[byte(leaf)] = nodes[i].depth
	}
}

// appendDescription adds the weights of all bytes before the last, from which a decoder derives the code. It returns
// false if the format can't express them.
func (h *huffmanCode) appendDescription(dst []byte) (_ []byte, ok bool) {
	const maxCodedBytes, maxPlainWeights = 127, 128
	var weights [256]uint8
	for b, n := range h.lengths[:h.last] {
		if n > 0 {
			weights[b] = h.longest + 1 - n
		}
	}
	coded := appendWeights(append(dst, 0), weights[:h.last])
	if size := len(coded) - len(dst) - 1; size >= minCodedBytes && size <= min(h.last/2, maxCodedBytes) {
		coded[len(dst)] = byte(size)
		return coded, true
	}
	if h.last > maxPlainWeights {
		return dst, false
	}
	dst = append(dst, byte(maxCodedBytes+h.last))
	for b := 0; b < h.last; b += 2 {
		dst = append(dst, weights[b]<<4|weights[b+1])
	}
	return dst, true
}

// appendWeights adds weights in an FSE code with two alternating states. It adds nothing if all are equal.
func appendWeights(dst []byte, weights []uint8) []byte {
	const maxLog = 6
	var counts symbolCounts
	for _, weight := range weights {
		counts[weight]++
	}
	var code fseCode
	if code.build(&counts, maxLog); code.log == 0 {
		return dst
	}
	buf, w := beginBits(code.appendDescription(dst), len(weights))
	var states [2]uint32
	for i, weight := range slices.Backward(weights) {
		if i >= len(weights)-2 {
			states[i%2] = code.begin(weight)
			continue
		}
		next, shed, n := code.encode(states[i%2], weight)
		states[i%2], w = next, w.add(shed, n).flush(buf)
	}
	return w.add(code.end(states[1])).add(code.end(states[0])).endMarked(buf)
}

// groupBytes is how many codes fit into a bitWriter at once.
const groupBytes = 5

// appendStream adds the codes of some bytes, from the last to the first.
func (h *huffmanCode) appendStream(dst, data []byte) []byte {
	buf, w := beginBits(dst, len(data)*maxCodeBits/8)
	whole := len(data) - len(data)%groupBytes
	for _, b := range slices.Backward(data[whole:]) {
		w = w.add(h.codes[b], uint(h.lengths[b])).flush(buf)
	}
	return h.addGroups(w, buf, data[:whole]).endMarked(buf)
}

// addGroups adds the codes of whole groups to a writer that is flushed.
func (h *huffmanCode) addGroups(w bitWriter, buf, data []byte) bitWriter {
	for ; len(data) >= groupBytes; data = data[:len(data)-groupBytes] {
		g := (*[groupBytes]byte)(data[len(data)-groupBytes:])
		w = w.add(h.codes[g[4]], uint(h.lengths[g[4]]))
		w = w.add(h.codes[g[3]], uint(h.lengths[g[3]]))
		w = w.add(h.codes[g[2]], uint(h.lengths[g[2]]))
		w = w.add(h.codes[g[1]], uint(h.lengths[g[1]]))
		w = w.add(h.codes[g[0]], uint(h.lengths[g[0]])).flush(buf)
	}
	return w
}
