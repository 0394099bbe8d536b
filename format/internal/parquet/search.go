package parquet

import "bytes"

// Index is bytes.Index for long texts in which the first byte of the needle is common. It looks for two bytes of the needle at once (Muła:
// SIMD-friendly algorithms for substring searching, 2016).
func Index(text, needle []byte) int {
	at := 0
	if len(needle) >= 2 {
		first, last := 0, len(needle)-1
		if needle[0] >= 0xc0 && last > 1 { // all letters of a script begin with the same few bytes
			first = 1
		}
		for misses := 0; at+len(needle) <= len(text) && misses <= 4+at/32; at, misses = at+1, misses+1 {
			at += skipToPair(text[at+first:], last-first, needle[first], needle[last])
			if bytes.HasPrefix(text[at:], needle) {
				return at
			}
		}
	}
	if i := bytes.Index(text[at:], needle); i >= 0 {
		return at + i
	}
	return -1
}
