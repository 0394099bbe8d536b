package content

import (
	"bytes"
	"encoding/binary"
	"unicode/utf16"
	"unicode/utf8"
)

// Encoding is the character encoding of a file.
type Encoding uint8

// The encodings. Bytes stands for all encodings in which ASCII characters are single bytes: UTF-8 and the code pages.
// They are not decoded.
const (
	Bytes Encoding = iota
	UTF16LE
	UTF16BE
	UTF32LE
	UTF32BE
)

// EncodingOf returns the encoding of a text that begins with head. Without a byte order mark, it guesses from the
// bytes.
func EncodingOf(head []byte) Encoding {
	switch {
	case bytes.HasPrefix(head, []byte("\xff\xfe\x00\x00")):
		return UTF32LE
	case bytes.HasPrefix(head, []byte("\x00\x00\xfe\xff")):
		return UTF32BE
	case bytes.HasPrefix(head, []byte("\xff\xfe")):
		return UTF16LE
	case bytes.HasPrefix(head, []byte("\xfe\xff")):
		return UTF16BE
	case bytes.HasPrefix(head, []byte(WARC)): // its records may be in any encoding
		return Bytes
	case len(head)%2 == 1 || bytes.IndexByte(head, 0) < 0:
		return Bytes
	}
	little, big := asUTF16(head, binary.LittleEndian), asUTF16(head, binary.BigEndian)
	latin := max(little.latin, big.latin)
	switch {
	case hasZeros(head) && latin < len(head)/2*31/32:
		return Bytes
	case little.latin > big.latin && little.isText():
		return UTF16LE
	case big.latin > little.latin && big.isText():
		return UTF16BE
	}
	return Bytes
}

// units counts the two-byte units of a file, read as UTF-16.
type units struct {
	all     int
	latin   int  // below U+0100
	ends    bool // there is a line end
	letters int  // units whose two bytes are both text characters
}

// asUTF16 returns the zero units if the bytes can't be UTF-16. Binary data soon has a control character or half a
// surrogate pair.
func asUTF16(head []byte, order binary.ByteOrder) units {
	u := units{all: len(head) / 2}
	for i := 0; i+1 < len(head); i += 2 {
		unit := order.Uint16(head[i:])
		if isLetter(head[i]) && isLetter(head[i+1]) {
			u.letters++
		}
		switch {
		case utf16.IsSurrogate(rune(unit)):
			if i += 2; i+1 < len(head) && utf16.DecodeRune(rune(unit), rune(order.Uint16(head[i:]))) == utf8.RuneError {
				return units{}
			}
		case unit < ' ' && !isSpace(rune(unit)), unit == 0xfffe, unit == 0xffff:
			return units{}
		case unit < 0x100:
			u.latin++
			u.ends = u.ends || unit == '\n' || unit == '\r'
		}
	}
	return u
}

// hasZeros reports whether a text would be UTF-8 without its zero bytes, which some databases write for missing values.
// UTF-16 text is like that only if nearly all of it is ASCII.
func hasZeros(head []byte) bool {
	for len(head) > 0 {
		r, n := utf8.DecodeRune(head)
		if r == utf8.RuneError && n == 1 && utf8.FullRune(head) || r != 0 && r < ' ' && !isSpace(r) {
			return false
		}
		head = head[n:]
	}
	return true
}

// isText reports whether the units are probably text. In most texts, most units are Latin letters, which have a zero
// byte. In other scripts at least the line ends do. But then the bytes must not look like text with a few zeros in it.
func (u units) isText() bool {
	const few = 16
	return u.latin >= u.all*3/4 || u.all >= few && u.ends && u.letters < u.all/2
}

func isLetter(b byte) bool { return ' ' <= b && b <= '~' || isSpace(rune(b)) }

func isSpace(r rune) bool { return r == '\t' || r == '\n' || r == '\r' || r == '\f' }
