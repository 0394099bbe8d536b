// Package truncate limits the bytes of a text without splitting a character.
package truncate

import "strings"

// Prefix returns the valid UTF-8 among the first maxBytes bytes of s.
func Prefix(s string, maxBytes int) string {
	return strings.ToValidUTF8(s[:min(len(s), maxBytes)], "")
}

// Marked returns s if it has at most maxBytes bytes, and otherwise its Prefix followed by mark.
func Marked(s string, maxBytes int, mark string) string {
	if len(s) <= maxBytes {
		return s
	}
	return Prefix(s, maxBytes) + mark
}

// Within is like Marked, but the mark counts toward maxBytes.
func Within(s string, maxBytes int, mark string) string {
	if len(s) <= maxBytes {
		return s
	}
	return Prefix(s, maxBytes-len(mark)) + mark
}
