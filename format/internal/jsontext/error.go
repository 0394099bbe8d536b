package jsontext

import (
	"bytes"
	"fmt"
	"strings"
	"unicode"

	"fletch/internal/base/text/truncate"
)

// Error says what is wrong with a value.
type Error struct {
	// Field is the path of the field whose value it is, such as user.tags[2]. It is empty for the record itself.
	Field string
	Why   string
	// Missing is set if an object lacks the field.
	Missing bool
}

func (e *Error) Error() string {
	switch {
	case e.Field == "":
		return e.Why
	case e.Field[0] == '[':
		return fmt.Sprintf("element %s: %s", e.Field, e.Why)
	}
	return fmt.Sprintf("field %s: %s", e.Field, e.Why)
}

// within returns the error of the value that contains the wrong one. part is the latter's name, or its index in brackets.
func within(part string, err error) error {
	e, ok := err.(*Error) //nolint:errorlint // nothing wraps it on its way out
	if !ok {
		return err
	}
	if e.Field != "" && e.Field[0] != '[' {
		part += "."
	}
	e.Field = part + e.Field
	return e
}

// Invalid returns the error for text that is not JSON.
func (t *Text) Invalid(at int, why string) error {
	switch {
	case t.Bytes[at] == '\n' && t.Lines:
		why = "the line ends within a value"
	case t.Bytes[at] == '\n':
		why = "the text ends within a value"
	case why == "":
		why = t.excerpt(at, len(t.Bytes)) + " is not valid JSON"
	default:
		why = fmt.Sprintf("%s: %s is not valid JSON", why, t.excerpt(at, len(t.Bytes)))
	}
	return &Error{Why: why}
}

// typeError returns the error for the value at an offset that is not of the type that name describes.
func (t *Text) typeError(at int, name string) error {
	end, err := t.Skip(at)
	if err != nil {
		return err
	}
	if t.has(at, "null") {
		name += ": make it an Optional if it may be null"
	}
	return &Error{Why: fmt.Sprintf("%s is not a valid %s", t.excerpt(at, end), name)}
}

// excerpt returns the beginning of a part of the text, up to the end of its first line.
func (t *Text) excerpt(from, to int) string {
	const most = 40
	part := t.Bytes[from:to]
	if i := bytes.IndexByte(part, '\n'); i >= 0 {
		part = part[:i]
	}
	more := ""
	if len(part) > most {
		more = "..."
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}, truncate.Prefix(string(part), most)) + more
}
