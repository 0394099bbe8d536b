package jsontext

import (
	"bytes"
	"slices"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// plain marks the bytes that need no escape in a quoted string.
var plain = func() (t [256]bool) {
	for c := ' '; c < utf8.RuneSelf; c++ {
		t[c] = c != '"' && c != '\\'
	}
	return t
}()

const hexDigits = "0123456789abcdef"

// AppendString appends s in quotes. As in encoding/json, bytes that are not UTF-8 become \ufffd. The two line
// separators of Unicode are escaped, for readers that treat JSON as JavaScript. Unlike there, < > & are not escaped.
func AppendString(dst []byte, s string) []byte {
	if len(s) > maxKeptBytes { // it would otherwise be moved many times
		dst = slices.Grow(dst, len(s)+len(s)/16)
	}
	dst = append(dst, '"')
	done := 0
	for i := 0; i < len(s); {
		c := s[i]
		if plain[c] {
			i++
			continue
		}
		size := 1
		if c >= utf8.RuneSelf {
			var r rune
			r, size = utf8.DecodeRuneInString(s[i:])
			invalid := r == utf8.RuneError && size == 1
			if !invalid && r != '\u2028' && r != '\u2029' {
				i += size
				continue
			}
			dst = append(dst, s[done:i]...)
			if invalid {
				dst = append(dst, `\ufffd`...)
			} else {
				dst = append(dst, `\u202`...)
				dst = append(dst, hexDigits[r&0xf])
			}
		} else {
			dst = append(dst, s[done:i]...)
			dst = appendEscape(dst, c)
		}
		i += size
		done = i
	}
	return append(append(dst, s[done:]...), '"')
}

func appendEscape(dst []byte, c byte) []byte {
	switch c {
	case '"', '\\':
		return append(dst, '\\', c)
	case '\b':
		return append(dst, `\b`...)
	case '\f':
		return append(dst, `\f`...)
	case '\n':
		return append(dst, `\n`...)
	case '\r':
		return append(dst, `\r`...)
	case '\t':
		return append(dst, `\t`...)
	}
	return append(dst, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&0xf])
}

// appendUnescaped appends what a string's text stands for. As in encoding/json, half a surrogate pair becomes \ufffd. If
// an escape is not valid, bad is its offset, otherwise -1.
func appendUnescaped(dst, s []byte) (_ []byte, bad int) {
	for i := 0; ; {
		n := bytes.IndexByte(s[i:], '\\')
		if n < 0 {
			return append(dst, s[i:]...), -1
		}
		dst = append(dst, s[i:i+n]...)
		i += n
		if i+1 == len(s) {
			return dst, i
		}
		if s[i+1] != 'u' {
			c := unescaped[s[i+1]]
			if c == 0 {
				return dst, i
			}
			dst = append(dst, c)
			i += 2
			continue
		}
		r := unitAt(s, i)
		if r < 0 {
			return dst, i
		}
		i += len(`\u0000`)
		if utf16.IsSurrogate(r) {
			if r = utf16.DecodeRune(r, unitAt(s, i)); r != utf8.RuneError {
				i += len(`\u0000`)
			}
		}
		dst = utf8.AppendRune(dst, r)
	}
}

// validUTF8 returns s, or a copy with \ufffd for each byte that is not UTF-8, as in encoding/json. bytes.ToValidUTF8 replaces whole runs.
func (t *Text) validUTF8(s []byte) []byte {
	if t.inField || t.inDirectory || isUTF8(s) {
		return s
	}
	return bytes.Map(func(r rune) rune { return r }, s)
}

// unescaped has the characters that a backslash and a letter stand for.
var unescaped = [256]byte{'"': '"', '\\': '\\', '/': '/', 'b': '\b', 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t'}

// unitAt returns the UTF-16 unit whose escape is at an offset, or -1.
func unitAt(s []byte, at int) rune {
	if len(s)-at < len(`\u0000`) || s[at] != '\\' || s[at+1] != 'u' {
		return -1
	}
	v, err := strconv.ParseUint(string(s[at+2:at+6]), 16, 16)
	if err != nil {
		return -1
	}
	return rune(v)
}
