package jsontext

import (
	"cmp"
	"encoding/json"
	"errors"
	"strconv"
	"unicode/utf8"

	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/zerocopy"
)

// ParseValue returns a JSON value as encoding/json does with UseNumber. Its strings may be views of text.
func ParseValue(text string) (any, error) {
	if n := len(text) - 1; n > 0 && text[0] == '"' && text[n] == '"' && isPlain(text[1:n]) {
		return text[1:n], nil
	}
	t := Text{Bytes: append(append(make([]byte, 0, len(text)+1), text...), '\n')}
	value, next, err := t.value(t.Space(0), 0)
	if err == nil && t.Space(next) != len(text) {
		err = errors.New("something follows the JSON value")
	}
	return value, err
}

func isPlain(s string) bool {
	for i := range len(s) {
		if !plain[s[i]] || s[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// value returns the value at an offset. Its strings may be views of the text, which must not change.
func (t *Text) value(at, depth int) (value any, next int, err error) {
	switch c := t.Bytes[at]; {
	case c == '"':
		return t.view(at)
	case c == '[' && depth < convert.MaxDepth:
		return t.array(at, depth)
	case c == '{' && depth < convert.MaxDepth:
		return t.object(at, depth)
	}
	if next, err = t.skip(at, depth); err != nil {
		return nil, at, err
	}
	switch word := zerocopy.String(t.Bytes[at:next]); word {
	case "null":
		return nil, next, nil
	case "true", "false":
		return word == "true", next, nil
	case "NaN", "Infinity", "-Infinity":
		value, err = strconv.ParseFloat(word, 64)
		return value, next, err
	default:
		return json.Number(word), next, nil
	}
}

// view is text for a string that is kept.
func (t *Text) view(at int) (s string, next int, err error) {
	text, next, err := t.text(at)
	if len(text) > 0 && &text[0] == &t.Bytes[at+1] { // nothing was replaced
		return zerocopy.String(text), next, err
	}
	return string(text), next, err
}

func (t *Text) array(at, depth int) (elements []any, next int, err error) {
	elements = []any{}
	next, err = t.Items(at, func(element int) (int, error) {
		value, end, err := t.value(element, depth+1)
		elements = append(elements, value)
		return end, err
	})
	return elements, next, err
}

func (t *Text) object(at, depth int) (members map[string]any, next int, err error) {
	members = map[string]any{}
	next, err = t.Items(at, func(member int) (int, error) {
		_, start, err := t.Key(member)
		if err != nil {
			return start, err
		}
		name, _, invalid := t.view(member)
		value, end, err := t.value(start, depth+1)
		members[name] = value
		return end, cmp.Or(err, invalid)
	})
	return members, next, err
}

// IsNumber reports whether a text is a JSON number.
func IsNumber(text string) bool {
	var buf [32]byte
	t := Text{Bytes: append(append(buf[:0], text...), '\n')}
	_, next := t.number(0)
	return next > 0 && next == len(text)
}

// AppendValue appends the JSON of any value, as encoding/json does without its escapes for HTML.
func AppendValue(dst []byte, value any) ([]byte, error) { return appendValue(dst, value, 0) }

func appendValue(dst []byte, value any, depth int) (_ []byte, err error) {
	if depth > convert.MaxDepth {
		return nil, convert.ErrTooDeep
	}
	switch v := value.(type) {
	case nil:
		return append(dst, "null"...), nil
	case bool:
		return strconv.AppendBool(dst, v), nil
	case string:
		return AppendString(dst, v), nil
	case json.Number:
		if IsNumber(string(v)) {
			return append(dst, v...), nil
		}
	case []any:
		if len(v) == 0 {
			break
		}
		separator := byte('[')
		for _, element := range v {
			if dst, err = appendValue(append(dst, separator), element, depth+1); err != nil {
				return nil, err
			}
			separator = ','
		}
		return append(dst, ']'), nil
	case map[string]any:
		if len(v) == 0 {
			break
		}
		separator := byte('{')
		for _, name := range convert.SortedNames(v) {
			if dst, err = appendValue(append(AppendString(append(dst, separator), name), ':'), v[name], depth+1); err != nil {
				return nil, err
			}
			separator = ','
		}
		return append(dst, '}'), nil
	}
	text, err := convert.MarshalJSON(value)
	return append(dst, text...), cmp.Or(err, convert.CheckReplaced(text, value))
}
