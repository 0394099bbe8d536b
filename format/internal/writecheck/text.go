package writecheck

import (
	"encoding/binary"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/internal/base/data/convert"
)

// UTF8 requires that strings are valid UTF-8. Without it, they are written as bytes.
var UTF8 = &Rule{
	option: "AsBytes",
	kind:   "strings",
	broken: "strings that are not valid UTF-8, so DuckDB, Polars and others refuse the files " +
		"(source.Encoding converts an input in another encoding)",
	applies: func(t arrow.DataType) bool { return t.ID() == arrow.STRING },
	holds:   func(a arrow.Array) bool { return isUTF8(a.(*array.String)) },
	waived: func(f arrow.Field) arrow.Field {
		f.Type = arrow.BinaryTypes.Binary
		return f
	},
}

// JSON is UTF8 for JSON files, whose readers replace other bytes.
var JSON = &Rule{refuses: true, broken: convert.ErrNotUTF8.Error(), applies: UTF8.applies, holds: UTF8.holds}

// isUTF8 checks all strings at once. They are valid if their concatenation is, and none begins within a character.
func isUTF8(a *array.String) bool {
	if a.Data().Buffers()[2] == nil {
		return true
	}
	offsets := a.ValueOffsets()
	text := a.Data().Buffers()[2].Bytes()[:offsets[a.Len()]]
	if isASCII(text[offsets[0]:]) {
		return true
	}
	for _, at := range offsets {
		if int(at) < len(text) && !utf8.RuneStart(text[at]) {
			return false
		}
	}
	return utf8.Valid(text[offsets[0]:])
}

func isASCII(text []byte) bool {
	le := binary.LittleEndian
	for ; len(text) >= 32; text = text[32:] {
		if (le.Uint64(text)|le.Uint64(text[8:])|le.Uint64(text[16:])|le.Uint64(text[24:]))&0x8080808080808080 != 0 {
			return false
		}
	}
	for _, c := range text {
		if c >= utf8.RuneSelf {
			return false
		}
	}
	return true
}
