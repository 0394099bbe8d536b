package exec

import (
	"iter"
	"slices"
	"strings"
	"testing"
)

// FuzzFields compares a splitter with the function that it replaces. The line comes often enough to fill several vectors.
func FuzzFields(f *testing.F) {
	for _, s := range []string{
		"", " ", "a", "a b", "two words", "  a\tlonger  line\x0bwith every\fkind\r\nof space ", "control\x01\x1fcharacters are no space",
		"rune beyond ascii: caf\u00e9 and\u2003an em space", "\u0085\u00a0x", "invalid \xff\xfe utf-8", "exactly8 exactly8exactly8 ",
		strings.Repeat("a ", 1000), strings.Repeat("x", 63) + " y", strings.Repeat("word ", 13) + "z", strings.Repeat("\u00e9 ", 300),
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, line string) {
		var lines, got, want []string
		var rows, gotRows, wantRows []int
		for row := range 100 {
			lines, rows = append(lines, line), append(rows, row)
			for word := range strings.FieldsSeq(line) {
				want, wantRows = append(want, word), append(wantRows, row)
			}
		}
		s := &wordSplitter{out: func(words []string, rows []int) bool {
			if len(words) == 0 || len(words) > vectorRows {
				t.Fatalf("a vector of %d words", len(words))
			}
			got, gotRows = append(got, words...), append(gotRows, rows...)
			return true
		}}
		if !s.vector(lines, rows) || !slices.Equal(got, want) || !slices.Equal(gotRows, wantRows) {
			t.Fatalf("fields of %q are %q in the rows %v, want %q in %v", line, got, gotRows, want, wantRows)
		}
		vectors := 0
		s.out = func([]string, []int) bool { vectors++; return false }
		if more := s.vector(lines, rows); len(want) > 0 && (more || vectors != 1) {
			t.Fatalf("%q: %d vectors for a consumer that stops at the first one, more: %v", line, vectors, more)
		}
	})
}

func TestWordSplitter(t *testing.T) {
	OnCoroutine(t, func(task *Task) error {
		var got []string
		to := Stream{Consume: func(word string) bool { got = append(got, word); return true }}
		known := FlatMap(task, 0, strings.FieldsSeq, to)
		if known.Vector == nil || !known.Consume.(func(string) bool)("a line") || !slices.Equal(got, []string{"a", "line"}) {
			t.Errorf("strings.FieldsSeq takes vectors: %v; its words are %q", known.Vector != nil, got)
		}
		other := FlatMap(task, 0, func(s string) iter.Seq[string] { return strings.FieldsSeq(s) }, to) //nolint:gocritic // it must be another function
		if other.Vector != nil {
			t.Error("a function that calls strings.FieldsSeq is taken for it")
		}
		return nil
	})
}
