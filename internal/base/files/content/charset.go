package content

import (
	"bytes"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	utf16 "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// marks are the byte order marks. That of UTF-32 comes first, because it begins like that of UTF-16.
var marks = []struct {
	bytes    string
	encoding encoding.Encoding
}{
	{"\xff\xfe\x00\x00", utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM)},
	{"\x00\x00\xfe\xff", utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM)},
	{"\xff\xfe", utf16.UTF16(utf16.LittleEndian, utf16.IgnoreBOM)},
	{"\xfe\xff", utf16.UTF16(utf16.BigEndian, utf16.IgnoreBOM)},
	{Mark, encoding.Nop},
}

// Marked returns the encoding that the byte order mark at the beginning of head names, and the length of the mark.
// That is zero if there is none. UTF-8 is encoding.Nop, because its bytes pass unchanged.
func Marked(head []byte) (_ encoding.Encoding, size int) {
	for _, m := range marks {
		if bytes.HasPrefix(head, []byte(m.bytes)) {
			return m.encoding, len(m.bytes)
		}
	}
	return encoding.Nop, 0
}

// LacksMark reports whether a text without a byte order mark looks like UTF-16. It only serves to refuse such a text,
// never to decode it. Zero bytes alone are no evidence: logs have holes, and databases write them for missing values.
func LacksMark(head []byte) bool {
	if bytes.IndexByte(head, 0) < 0 || len(head)%2 == 1 || bytes.HasPrefix(head, []byte(WARC)) {
		return false
	}
	var letters, spaces, controls, others int // pairs of bytes; only the others have no zero
	for i := 0; i < len(head); i += 2 {
		switch c := rune(head[i] | head[i+1]); {
		case head[i] != 0 && head[i+1] != 0:
			others++
		case unicode.IsLetter(c) || unicode.IsDigit(c):
			letters++
		case c == ' ' || isSpace(c):
			spaces++
		case c < ' ':
			controls++
		}
	}
	// In scripts other than Latin, only spaces and line ends have a zero. The other bytes then make no UTF-8 text.
	garbled := 0
	for _, r := range string(head) {
		if r == utf8.RuneError || 0 < r && r < ' ' && !isSpace(r) {
			garbled++
		}
	}
	return letters > 2*others || garbled > 1+others/8 && spaces > 4*controls
}

// isDecoded reports whether the bytes of a text are not its UTF-8, as far as the text itself shows.
func isDecoded(head []byte) bool {
	e, size := Marked(head)
	return e != encoding.Nop || size == 0 && LacksMark(head)
}

func isSpace(r rune) bool { return r == '\t' || r == '\n' || r == '\r' || r == '\f' }
