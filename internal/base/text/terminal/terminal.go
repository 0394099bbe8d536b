// Package terminal sanitizes untrusted text, so that it can't move a terminal's cursor, change its colours or reorder a line.
// It also has the error for a wrong command line.
package terminal

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"
)

func isControl(r rune) bool {
	return unicode.IsControl(r) || unicode.In(r, unicode.Zl, unicode.Zp, unicode.Bidi_Control)
}

// Line replaces each control character by a question mark.
func Line(text string) string { return replace(text, "") }

// Lines is Line for a text of several lines, such as an error with a stack.
func Lines(text string) string { return replace(text, "\n\t") }

func replace(text, allowed string) string {
	return strings.Map(func(r rune) rune {
		if isControl(r) && !strings.ContainsRune(allowed, r) {
			return '?'
		}
		return r
	}, text)
}

// PrintJSON prints a value as indented JSON.
func PrintJSON(w io.Writer, v any) error {
	e := json.NewEncoder(JSON(w))
	e.SetIndent("", "  ")
	e.SetEscapeHTML(false)
	return e.Encode(v)
}

// JSON returns the writer for a json.Encoder. It escapes the control characters that the encoder leaves as they are.
func JSON(to io.Writer) io.Writer { return jsonWriter{to} }

type jsonWriter struct{ to io.Writer }

// Write takes whole values.
func (w jsonWriter) Write(p []byte) (int, error) {
	escaped := make([]byte, 0, len(p))
	for _, r := range string(p) {
		if r > '~' && isControl(r) {
			escaped = fmt.Appendf(escaped, `\u%04x`, r)
		} else {
			escaped = utf8.AppendRune(escaped, r)
		}
	}
	if _, err := w.to.Write(escaped); err != nil {
		return 0, err
	}
	return len(p), nil
}

// UsageError means that a command line or a setting is wrong. Nothing was run.
type UsageError struct{ error }

func (e *UsageError) Unwrap() error { return e.error }

// Usagef returns a UsageError with a formatted message.
func Usagef(format string, args ...any) error { return &UsageError{fmt.Errorf(format, args...)} }
