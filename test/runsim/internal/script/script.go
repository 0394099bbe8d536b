// Package script parses, prints and shrinks the histories of the simulator. It does not know what their words mean.
package script

import (
	"slices"
	"strings"
)

// Script is a history. As text, it has one event on each line, and # begins a comment.
type Script []Event

// Event is a verb followed by options, each of which is a word or has the form word=value.
type Event []string

// Parse parses a script.
func Parse(text string) (s Script) {
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		if e := strings.Fields(line); len(e) > 0 {
			s = append(s, e)
		}
	}
	return s
}

func (s Script) String() string {
	var b strings.Builder
	for _, e := range s {
		b.WriteString(e.String() + "\n")
	}
	return b.String()
}

// Words returns the verbs and options of all events, without values.
func (s Script) Words() (words []string) {
	for _, e := range s {
		words = append(words, e.Words()...)
	}
	return words
}

func (e Event) String() string { return strings.Join(e, " ") }

// Verb returns the first word.
func (e Event) Verb() string { return e[0] }

// Words returns the verb and the options, without values.
func (e Event) Words() []string {
	words := make([]string, len(e))
	for i, option := range e {
		words[i], _, _ = strings.Cut(option, "=")
	}
	return words
}

// Has reports whether the event has an option without a value.
func (e Event) Has(option string) bool { return slices.Contains(e, option) }

// Value returns the value of an option, which is empty if there is none.
func (e Event) Value(option string) string {
	for _, word := range e {
		if value, ok := strings.CutPrefix(word, option+"="); ok {
			return value
		}
	}
	return ""
}
