package jsontext

import (
	"cmp"
	"encoding/json"
	"errors"
	"strconv"
	"unicode/utf8"

	"fletch/internal/data/convert"
	"fletch/internal/data/zerocopy"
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
	case depth < maxDepth && (c == '[' || c == '{'):
		return t.container(at, depth)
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

func (t *Text) container(at, depth int) (value any, next int, err error) {
	end := t.Bytes[at] + 2 // as in skipNested
	array, object := []any{}, map[string]any(nil)
	if end == '}' {
		object = map[string]any{}
	}
	next = t.Space(at + 1)
	more := t.Bytes[next] != end
	if !more {
		next++
	}
	for more {
		key := next
		if object != nil {
			if _, next, err = t.Key(key); err != nil {
				return nil, at, err
			}
		}
		if value, next, err = t.value(next, depth+1); err != nil {
			return nil, at, err
		}
		if object == nil {
			array = append(array, value)
		} else {
			name, _, err := t.view(key)
			if err != nil {
				return nil, at, err
			}
			object[name] = value
		}
		if next, more, err = t.after(next, end); err != nil {
			return nil, at, err
		}
	}
	if object == nil {
		return array, next, nil
	}
	return object, next, nil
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
	if depth > maxDepth {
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
