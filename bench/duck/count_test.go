//go:build integration

package duck

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestCount(t *testing.T) {
	input := newFile(t, "it's.txt", "one two  one\n\n \"quoted a,b one\n"+strings.Repeat("many ", 10_000)+"\n")
	got := rowsOf(t, Count(input))
	want := []string{"key,value", `"""quoted",1`, `"a,b",1`, "many,10000", "one,3", "two,1"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestSort(t *testing.T) {
	input := newFile(t, "lines.txt", "b,c\n\"b\"\n  it's\nb\n")
	output := filepath.Join(t.TempDir(), "it's")
	if err := CopyLines(t.Context(), Sort(input), Config{Output: output, Cores: 2}); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(output); err != nil || string(got) != "  it's\n\"b\"\nb\nb,c\n" {
		t.Errorf("got %q, %v", got, err)
	}
}
