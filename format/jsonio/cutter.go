package jsonio

import (
	"bytes"

	"fletch/format/internal/jsontext"
	"fletch/format/internal/lines"
	"fletch/storage/content"
)

// cutter finds where records end in a file whose records may span several lines: an array of records, or objects one
// after another.
type cutter struct {
	depth   int  // of arrays and objects around the current byte
	array   bool // the outermost of them is an array
	quoted  bool
	escaped bool
}

// cutterOf returns the cutter for a file that begins with head, or nil if each line is a record. It decides by the file's
// first record.
func cutterOf(head []byte) lines.Cutter {
	if content.Multiline(head) {
		return &cutter{}
	}
	head = bytes.TrimLeft(head, " \t\r\n")
	if len(head) == 0 || head[0] != '{' {
		return nil
	}
	t := jsontext.Text{Bytes: append(bytes.Clone(head), '\n'), Lines: true}
	if end, err := t.Skip(0); err == nil && t.Bytes[t.Space(end)] == '{' {
		return &cutter{}
	}
	return nil
}

// Next implements lines.Cutter. The comma after a record counts as its end.
func (c *cutter) Next(text []byte) int {
	for i, b := range text {
		if c.quoted {
			switch {
			case b == '\n': // no string contains one, so its end is missing
				c.quoted, c.escaped = false, false
			case c.escaped:
				c.escaped = false
			case b == '\\':
				c.escaped = true
			case b == '"':
				c.quoted = false
			}
			continue
		}
		switch b {
		case '"':
			c.quoted = true
		case '{', '[':
			if c.depth == 0 {
				c.array = b == '['
			}
			c.depth++
		case '}', ']':
			if c.depth = max(c.depth-1, 0); c.depth == 0 {
				return i + 1
			}
		case ',':
			if c.depth == 1 && c.array {
				return i + 1
			}
		case '\n':
			if c.depth == 0 {
				return i + 1
			}
		}
	}
	return 0
}
