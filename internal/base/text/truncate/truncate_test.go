package truncate

import "testing"

func TestTruncate(t *testing.T) {
	for _, test := range []struct {
		text, prefix, marked, within string
	}{
		{"", "", "", ""},
		{"abcd", "abcd", "abcd", "abcd"},
		{"abcde", "abcd", "abcd~", "abc~"},
		{"abcé", "abc", "abc~", "abc~"},
		{"abéc", "abé", "abé~", "ab~"},
		{"a\xffb", "ab", "a\xffb", "a\xffb"},
	} {
		have := [...]string{Prefix(test.text, 4), Marked(test.text, 4, "~"), Within(test.text, 4, "~")}
		if want := [...]string{test.prefix, test.marked, test.within}; have != want {
			t.Errorf("%q gives %q, want %q", test.text, have, want)
		}
	}
}
