package jsontext

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"fletch/internal/base/data/convert"
)

// plain marks the bytes that begin no character that is escaped in a quoted string.
var plain = func() (t [256]bool) {
	for c := int(' '); c < len(t); c++ {
		t[c] = c != '"' && c != '\\' && byte(c) != "\u2028"[0]
	}
	return t
}()

const hexDigits = "0123456789abcdef"

// AppendString appends s in quotes. Bytes that are not UTF-8 are kept. As in encoding/json, the two line separators
// of Unicode are escaped, for readers that treat JSON as JavaScript. Unlike there, < > & are not escaped.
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
		switch rest := s[i:]; {
		case c < utf8.RuneSelf:
			dst = appendEscape(append(dst, s[done:i]...), c)
		case strings.HasPrefix(rest, "\u2028"), strings.HasPrefix(rest, "\u2029"):
			size = len("\u2028")
			dst = append(append(dst, s[done:i]...), `\u202`...)
			dst = append(dst, hexDigits[rest[2]&0xf])
		default:
			i++
			continue
		}
		i += size
		done = i
	}
	return append(append(dst, s[done:]...), '"')
}

// escapeLetters has the letters that stand for characters after a backslash.
var escapeLetters = [256]byte{'"': '"', '\\': '\\', '\b': 'b', '\f': 'f', '\n': 'n', '\r': 'r', '\t': 't'}

func appendEscape(dst []byte, c byte) []byte {
	if letter := escapeLetters[c]; letter != 0 {
		return append(dst, '\\', letter)
	}
	return append(dst, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&0xf])
}

// appendUnescaped appends what a string's text stands for. Half a surrogate pair keeps its escape's number,
// in three bytes that are not valid UTF-8. If an escape is not valid, bad is its offset, otherwise -1.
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
			half := r
			if r = utf16.DecodeRune(half, unitAt(s, i)); r == utf8.RuneError {
				dst = append(dst, 0xed, 0x80|byte(half>>6)&0x3f, 0x80|byte(half)&0x3f)
				continue
			}
			i += len(`\u0000`)
		}
		dst = utf8.AppendRune(dst, r)
	}
}

// checkUTF8 returns an error unless a string that was read is UTF-8, or may have any bytes.
func (t *Text) checkUTF8(s, quoted []byte) error {
	switch {
	case t.inField || t.inDirectory || isUTF8(s):
		return nil
	case isUTF8(quoted):
		return &Error{Why: `the text has half a surrogate pair, which is no character: read it as a json.RawMessage`}
	}
	return &Error{Why: convert.ErrNotUTF8.Error()}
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
