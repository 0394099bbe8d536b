package parquetio

import (
	"bytes"
	"encoding/binary"

	"github.com/zeebo/xxh3"

	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/zerocopy"
)

// hashedKey is set in the keys that are hashes.
const hashedKey = 1 << 63

// keysOf returns the keys of as many values as a buffer holds, from a position on.
func keysOf(buffer []uint64, v *flat.Values, from int) []uint64 {
	switch v.Width {
	case 8:
		return zerocopy.Slice[uint64](v.Fixed)[from:][:len(buffer)]
	case 4:
		for i, number := range zerocopy.Slice[uint32](v.Fixed)[from:][:len(buffer)] {
			buffer[i] = uint64(number)
		}
		return buffer
	}
	for i := range buffer {
		if s := v.At(from + i); len(s) < 8 { // mixed reversibly, so that similar strings don't crowd in the table
			key := (firstWord(s[:cap(s)])&(1<<(8*len(s))-1) | uint64(len(s))<<56) * goldenRatio &^ hashedKey
			buffer[i] = key ^ key>>32
		} else {
			buffer[i] = xxh3.Hash(s) | hashedKey
		}
	}
	return buffer
}

// equalEntries reports whether the values from a position on equal some entries of a dictionary. Copying the entries
// and comparing all at once is faster than a comparison for each.
func equalEntries(v *flat.Values, from int, dict *flat.Values, entries []uint32) bool {
	known := borrowValues(v.Width, len(entries))
	defer recycleValues(known)
	if v.Width > 0 {
		parquet.Pick(known, dict, entries)
		return bytes.HasPrefix(v.Fixed[from*v.Width:], known.Fixed)
	}
	offsets := v.Offsets[from:][:len(entries)+1]
	for i, entry := range entries {
		if dict.Offsets[entry+1]-dict.Offsets[entry] != offsets[i+1]-offsets[i] {
			return false
		}
	}
	text := v.Bytes[offsets[0]:offsets[len(entries)]]
	const spareBytes = 64 // without which Pick would allocate
	known.Bytes = bufpool.Get(len(text) + spareBytes)[:0]
	defer bufpool.Put(known.Bytes)
	parquet.Pick(known, dict, entries)
	return bytes.Equal(text, known.Bytes)
}

func isHashed(key uint64) bool { return key&hashedKey != 0 }

// firstWord returns up to eight bytes as a little-endian number.
func firstWord(text []byte) (word uint64) {
	if len(text) >= 8 {
		return binary.LittleEndian.Uint64(text)
	}
	for i, b := range text {
		word |= uint64(b) << (8 * i)
	}
	return word
}
