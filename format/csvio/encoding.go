package csvio

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"golang.org/x/text/encoding"
)

// checkEncoding says why files in an encoding can't be read. Fields are found before characters are decoded, so the
// encoding must keep ASCII characters, the delimiter and the escape character, which may be zero.
func checkEncoding(e encoding.Encoding, delimiter, escape byte) error {
	ascii := make([]byte, utf8.RuneSelf)
	for i := range ascii {
		ascii[i] = byte(i)
	}
	if got, err := e.NewDecoder().Bytes(ascii); err != nil || !bytes.Equal(got, ascii) {
		return errors.New("csvio.Encoding needs an encoding that contains ASCII: files in UTF-16 are read without the option, others must be converted to UTF-8")
	}
	switch {
	case endsCharacter(e, delimiter):
		return fmt.Errorf("the delimiter %q may be half of a character in this encoding: convert the files to UTF-8", delimiter)
	case escape != 0 && endsCharacter(e, escape):
		return fmt.Errorf("the escape character %q may be half of a character in this encoding: convert the files to UTF-8", escape)
	}
	return nil
}

// endsCharacter reports whether c is the second byte of any character in an encoding.
func endsCharacter(e encoding.Encoding, c byte) bool {
	for first := utf8.RuneSelf; first <= 0xff; first++ {
		got, err := e.NewDecoder().Bytes([]byte{byte(first), c})
		if err == nil && utf8.RuneCount(got) == 1 && !bytes.ContainsRune(got, utf8.RuneError) {
			return true
		}
	}
	return false
}

// decoded returns a field in UTF-8. It returns nil if the field is ASCII or there is no encoding.
func (o *options) decoded(field []byte) []byte {
	if o.encoding == nil || !slices.ContainsFunc(field, func(b byte) bool { return b >= utf8.RuneSelf }) {
		return nil
	}
	text, err := o.encoding.NewDecoder().Bytes(field)
	if err != nil { // x/text's encodings return none: characters that can't be read become U+FFFD
		return nil
	}
	return text
}
