package exec

import (
	"slices"
	"strings"
	"testing"
)

// FuzzWords compares a splitter with strings.Fields. The line comes often enough to fill several vectors.
func FuzzWords(f *testing.F) {
	for _, s := range []string{
		"", " ", "a", "a b", "two words", "  a\tlonger  line\x0bwith every\fkind\r\nof space ", "control\x01\x1fcharacters are no space",
		"rune beyond ascii: caf\u00e9 and\u2003an em space", "\u0085\u00a0x", "invalid \xff\xfe utf-8", "exactly8 exactly8exactly8 ",
		strings.Repeat("a ", 1000), strings.Repeat("x", 63) + " y", strings.Repeat("word ", 13) + "z", strings.Repeat("\u00e9 ", 300),
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, line string) {
		var lines, got, want []string
		var rows, gotRows, wantRows []int32
		for row := range int32(100) {
			lines, rows = append(lines, line), append(rows, row)
			for word := range strings.FieldsSeq(line) {
				want, wantRows = append(want, word), append(wantRows, row)
			}
		}
		s := &wordSplitter{out: func(words []string, rows []int32) bool {
			if len(words) == 0 || len(words) > VectorRows {
				t.Fatalf("a vector of %d words", len(words))
			}
			got, gotRows = append(got, words...), append(gotRows, rows...)
			return true
		}}
		if !s.vector(lines, rows) || !slices.Equal(got, want) || !slices.Equal(gotRows, wantRows) {
			t.Fatalf("fields of %q are %q in the rows %v, want %q in %v", line, got, gotRows, want, wantRows)
		}
		vectors := 0
		s.out = func([]string, []int32) bool { vectors++; return false }
		if more := s.vector(lines, rows); len(want) > 0 && (more || vectors != 1) {
			t.Fatalf("%q: %d vectors for a consumer that stops at the first one, more: %v", line, vectors, more)
		}
	})
}
