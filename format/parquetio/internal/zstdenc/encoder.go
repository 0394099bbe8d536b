// Package zstdenc compresses the pages of columns in the Zstandard format (RFC 8878). Any decoder reads its frames.
//
// A general compressor searches for matches at every byte. That is slow for numbers and identifiers, and it misses
// their short matches: the high bytes or the length that a value shares with the previous one. An Encoder is told the
// size of the values, and tries on a sample whether comparing neighbours does as well as searching.
//
// A frame consists of blocks. A matcher divides a block into sequences, each of some literal bytes and a match. The
// literals get a Huffman code, and the sequences three finite state entropy (FSE) codes.
//
// A frame depends only on the input, not on earlier frames or on the processor.
package zstdenc

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

const (
	magic         = 0xfd2fb528
	maxBlockBytes = 128 << 10
	// A window is how far back a match may reach.
	minWindowLog, maxWindowLog = 10, 21
	// spareBytes follow the data in the encoder's buffers, so that whole words can be stored at its end.
	spareBytes = 32
)

// Section is a part of a page whose bytes are of one kind, such as levels or values.
type Section struct {
	Data []byte
	// Stride is the size of each value in bytes, or zero if they differ. It is only a hint.
	Stride int
}

// Encoder holds the buffers for compressing, which take about 1 MiB. The zero value is ready to use.
type Encoder struct {
	block    block
	searcher searcher
	huffman  huffmanCode
	codes    sequenceCodes
}

// Append adds a frame that holds the sections one after another. Together they must have less than 4 GiB.
func (e *Encoder) Append(dst []byte, sections ...Section) []byte {
	left := 0
	for _, s := range sections {
		left += len(s.Data)
	}
	dst = appendFrameHeader(dst, left)
	if left == 0 {
		return appendUint(dst, blockHeader(rawBlock, 0, true), blockHeaderBytes)
	}
	for _, s := range sections {
		match := e.matcherFor(s)
		for from := 0; from < len(s.Data); from += maxBlockBytes {
			to := min(from+maxBlockBytes, len(s.Data))
			left -= to - from
			match(&e.block, s.Data[:to], from)
			dst = e.appendBlock(dst, s.Data[from:to], left == 0)
		}
	}
	return dst
}

func appendFrameHeader(dst []byte, size int) []byte {
	const sizeInFourBytes = 2 << 6 // and neither a checksum nor a dictionary
	windowLog := min(max(bits.Len(uint(size)), minWindowLog), maxWindowLog)
	dst = binary.LittleEndian.AppendUint32(dst, magic)
	dst = append(dst, sizeInFourBytes, byte(windowLog-minWindowLog)<<3)
	return binary.LittleEndian.AppendUint32(dst, uint32(size))
}

// The types of blocks, which are also those of their literals.
const rawBlock, repeatedBlock, compressedBlock = 0, 1, 2

const blockHeaderBytes = 3

func blockHeader(kind, size int, last bool) int {
	if last {
		return size<<3 | kind<<1 | 1
	}
	return size<<3 | kind<<1
}

// appendBlock adds the block that was matched last, or its data if that is not larger.
func (e *Encoder) appendBlock(dst, data []byte, last bool) []byte {
	start := len(dst)
	dst = slices.Grow(dst, blockHeaderBytes+len(data))[:start+blockHeaderBytes]
	dst = e.huffman.appendLiterals(dst, e.block.literals)
	dst, ok := e.codes.appendSequences(dst, e.block.sequences)
	kind := compressedBlock
	if !ok || len(dst)-start-blockHeaderBytes >= len(data) {
		dst, kind = append(dst[:start+blockHeaderBytes], data...), rawBlock
	}
	appendUint(dst[:start], blockHeader(kind, len(dst)-start-blockHeaderBytes, last), blockHeaderBytes)
	return dst
}
