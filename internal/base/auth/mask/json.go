package mask

import (
	"encoding/json/jsontext"
	"errors"
	"io"
	"slices"
	"strings"
)

// JSON is like Text, but valid JSON stays valid: a number that is or has a secret becomes a string. It also finds
// secrets that escapes have changed. Other input is masked as text.
func (m *Mask) JSON(s string) string {
	if m == nil {
		return s
	}
	hidden := m.find(s)
	tokens := jsontext.NewDecoder(strings.NewReader(s), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	var out []byte
	copied := 0 // bytes of s that out covers
	for {
		before := int(tokens.InputOffset())
		token, err := tokens.ReadToken()
		if errors.Is(err, io.EOF) {
			return string(out) + s[copied:]
		}
		if err != nil {
			return m.Text(s)
		}
		if strings.ContainsRune("{}[]", rune(token.Kind())) {
			continue
		}
		end := int(tokens.InputOffset())
		start := end - len(strings.TrimLeft(s[before:end], " \t\r\n,:"))
		value := token.String()
		masked := m.Text(value)
		if masked == value {
			if hidden == nil || !slices.Contains(hidden[start:end], true) {
				continue
			}
			masked = replacement // it is a short part of a secret that is JSON itself
		}
		out = append(out, s[copied:start]...)
		out, _ = jsontext.AppendQuote(out, masked) //nolint:errcheck // it replaces invalid UTF-8
		copied = end
	}
}
