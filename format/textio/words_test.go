package textio

import (
	"slices"
	"strings"
	"testing"
)

// FuzzWords compares Words with strings.Fields, also for a consumer that stops.
func FuzzWords(f *testing.F) {
	for _, s := range []string{
		"", " ", "a", "a b", "two words", "  a\tlonger  line\x0bwith every\fkind\r\nof space ", "control\x01\x1fcharacters are no space",
		"rune beyond ascii: caf\u00e9 and\u2003an em space", "\u0085\u00a0x", "invalid \xff\xfe utf-8", "exactly8 exactly8exactly8 ",
		strings.Repeat("a ", 1000), strings.Repeat("x", 63) + " y", strings.Repeat("word ", 13) + "z", strings.Repeat("\u00e9 ", 300),
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, line string) {
		want := strings.Fields(line)
		if got := slices.Collect(Words(line)); !slices.Equal(got, want) {
			t.Fatalf("the words of %q are %q, want %q", line, got, want)
		}
		for stop := 1; stop <= min(len(want), 20); stop++ {
			calls := 0
			Words(line)(func(string) bool { calls++; return calls < stop })
			if calls != stop {
				t.Fatalf("%q: %d words for a consumer that stops after %d", line, calls, stop)
			}
		}
	})
}
