package fileio

import (
	"archive/zip"
	"encoding/binary"
	"hash/crc32"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// See APPNOTE.TXT, sections 4.4.2, 4.4.4 and 4.6.9, and appendix D.
const (
	utf8Flag         = 1 << 11
	unicodePathField = 0x7075

	hostFAT, hostHPFS, hostNTFS, hostInfoZipNTFS, hostVFAT = 0, 6, 10, 11, 14
)

// memberName returns the name of a member in UTF-8, with slashes between its directories.
func memberName(h *zip.FileHeader) string {
	name := h.Name
	if unicode, ok := unicodePath(h); ok {
		name = unicode
	} else if h.Flags&utf8Flag == 0 && !utf8.ValidString(name) { // many programs write UTF-8 without the flag
		name, _ = charmap.CodePage437.NewDecoder().String(name) //nolint:errcheck // each byte is a character
	}
	switch h.CreatorVersion >> 8 {
	case hostFAT, hostHPFS, hostNTFS, hostInfoZipNTFS, hostVFAT: // elsewhere a backslash may be part of a file's name
		return strings.ReplaceAll(name, `\`, "/")
	}
	return name
}

// mayHaveLostCharacter reports whether a backslash in a name may be the second byte of a character, as in Shift JIS.
func mayHaveLostCharacter(h *zip.FileHeader) bool {
	_, isKnown := unicodePath(h)
	return !isKnown && strings.Contains(strings.ToValidUTF8(h.Name, "\x00"), "\x00\\")
}

// unicodePath returns the name in the Unicode Path field. That has the checksum of the plain name, which shows whether a program has renamed
// the member without updating the field.
func unicodePath(h *zip.FileHeader) (string, bool) {
	for extra := h.Extra; len(extra) >= 4; {
		id, size := binary.LittleEndian.Uint16(extra), int(binary.LittleEndian.Uint16(extra[2:]))
		if size > len(extra)-4 {
			break
		}
		field := extra[4 : 4+size]
		if id == unicodePathField && size > 5 && field[0] == 1 &&
			binary.LittleEndian.Uint32(field[1:]) == crc32.ChecksumIEEE([]byte(h.Name)) && utf8.Valid(field[5:]) {
			return string(field[5:]), true
		}
		extra = extra[4+size:]
	}
	return "", false
}
