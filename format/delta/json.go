package delta

import (
	"bytes"
	"encoding/json"
	"slices"
)

// decodeLine is json.Unmarshal, which would spend most of the time of planning on the statistics. So these are cut out first if they are simple.
func decodeLine(line []byte, into any) error {
	a, isAction := into.(*action)
	quoted := member(member(line, "add"), "stats")
	stats, rest, ok := unquote(quoted)
	if !isAction || !ok {
		return json.Unmarshal(line, into)
	}
	err := json.Unmarshal(slices.Concat(line[:len(line)-len(quoted)], []byte("null"), rest), a)
	if a.Add != nil {
		a.Add.Stats = new(string(stats))
	}
	return err
}

// unquote decodes the string at the start of a text, if only quotes and backslashes are escaped in it.
func unquote(text []byte) (value, rest []byte, ok bool) {
	if len(text) == 0 || text[0] != '"' {
		return nil, nil, false
	}
	value = make([]byte, 0, len(text))
	for i := 1; i < len(text)-1 && text[i] >= ' '; i++ {
		switch text[i] {
		case '"':
			return value, text[i+1:], true
		case '\\':
			if i++; text[i] != '"' && text[i] != '\\' {
				return nil, nil, false
			}
		}
		value = append(value, text[i])
	}
	return nil, nil, false
}

// member returns a text from the value of a member on, or nil unless the text starts with an object that has it. It does not check the syntax,
// and finds no name with escapes.
func member(text []byte, name string) []byte {
	for before := byte('{'); len(text) > 0 && text[0] == before; before = ',' {
		key, rest := cutValue(skipSpaces(text[1:]))
		if rest == nil || rest[0] != ':' {
			return nil
		}
		if len(key) == len(name)+2 && string(key[1:len(key)-1]) == name && !bytes.ContainsRune(key, '\\') {
			return skipSpaces(rest[1:])
		}
		_, text = cutValue(rest[1:])
	}
	return nil
}

func skipSpaces(text []byte) []byte {
	for len(text) > 0 && text[0] <= ' ' {
		text = text[1:]
	}
	return text
}

// cutValue splits a text at the delimiter after its first value. Without one, the value may be truncated, and both results are nil.
func cutValue(text []byte) (value, rest []byte) {
	for i, depth := 0, 0; i < len(text); i++ {
		switch c := text[i]; {
		case !structural[c]:
		case c == '"':
			for i++; i < len(text) && text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
		case c == '{' || c == '[':
			depth++
		case depth == 0:
			return text[:i], text[i:]
		case c == '}' || c == ']':
			depth--
		}
	}
	return nil, nil
}

var structural = [256]bool{'"': true, '{': true, '[': true, '}': true, ']': true, ',': true, ':': true}
