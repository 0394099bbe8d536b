package csvio

import (
	"bytes"
	"maps"
	"slices"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
)

// ReadsText makes the format take source.Encoding.
func (*options) ReadsText() {}

// codePageOf returns an encoding if it is a code page that keeps ASCII's characters, and otherwise nil. Fields in such
// a one can be found before they are decoded, so large files are still read in parallel.
func codePageOf(e encoding.Encoding) *charmap.Charmap {
	page, _ := e.(*charmap.Charmap)
	for c := byte(0); page != nil && c < utf8.RuneSelf; c++ {
		if page.DecodeByte(c) != rune(c) {
			return nil
		}
	}
	return page
}

// decoded returns a field in UTF-8. It returns nil if the field is ASCII or there is no code page.
func (o *options) decoded(field []byte) (text []byte, valid bool) {
	if o.codePage == nil || !slices.ContainsFunc(field, func(b byte) bool { return b >= utf8.RuneSelf }) {
		return nil, true
	}
	text, err := o.codePage.NewDecoder().Bytes(field)
	return text, err == nil && !bytes.Contains(text, []byte("\ufffd")) // no code page has that character
}

// decodeFields converts the fields of a block to UTF-8, and removes the rows in which it can't. It stops at one that is
// not quarantined, and describes it.
func (r *reader) decodeFields(b *block) (*badRecord, error) {
	const why = "has a byte that is no character in its encoding: change the option source.Encoding, or repair the file"
	s, bad := r.blocks.scanner, map[int]span{}
	b.text = s.rewrite(b.text, func(row int, f span) []byte {
		field, valid := r.records.decoded(f.of(b.text))
		if !valid {
			bad[row] = f
		}
		return field
	})
	for dropped, row := range slices.Sorted(maps.Keys(bad)) {
		wrong := &badRecord{from: int(bad[row].from), to: int(bad[row].to &^ doubled), column: -1, why: why}
		row -= dropped
		quarantined, err := r.blocks.quarantine(b, wrong, int(s.starts[row]), s.recordOf(b.text, row))
		if err != nil || !quarantined {
			return wrong, err
		}
		s.move(row, row+1, s.rows)
		s.rows--
	}
	return nil, nil
}
