//go:build integration

package python

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// text has what CSV would quote, and more spaces than words need.
const text = "one two  one\n \"quoted a,b one\n\"x\" one\n"

// resultOf lets both engines do the same work with the text, and returns the lines of each result.
func resultOf(t *testing.T, work, suffix string) map[string][]string {
	t.Helper()
	interpreter, err := Install(t.Context(), "../bin/python")
	if err != nil {
		t.Fatal(err)
	}
	input := filepath.Join(t.TempDir(), "it's.txt")
	if err := os.WriteFile(input, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	results := map[string][]string{}
	for _, engine := range []string{"polars", "datafusion"} {
		output := filepath.Join(t.TempDir(), "it's")
		if err := run(t.Context(), interpreter, "run.py", "--engine", engine, "--work", work, "--input", input, "--output", output); err != nil {
			t.Fatal(err)
		}
		files := []string{output}
		if info, err := os.Stat(output); err != nil {
			t.Fatal(err)
		} else if info.IsDir() {
			if files, err = filepath.Glob(filepath.Join(output, "*"+suffix)); err != nil || len(files) == 0 {
				t.Fatalf("files %v, %v", files, err)
			}
		}
		for _, file := range files {
			content, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			results[engine] = append(results[engine], strings.Split(strings.TrimSuffix(string(content), "\n"), "\n")...)
		}
	}
	return results
}

func TestWordCount(t *testing.T) {
	want := []string{`"""quoted",1`, `"""x""",1`, `"a,b",1`, "key,value", "one,4", "two,1"}
	for engine, got := range resultOf(t, "wordcount", ".csv") {
		slices.Sort(got)
		if got = slices.Compact(got); !slices.Equal(got, want) { // each part has a header
			t.Errorf("%s: got %q\nwant %q", engine, got, want)
		}
	}
}

func TestSort(t *testing.T) {
	want := []string{` "quoted a,b one`, `"x" one`, "one two  one"}
	for engine, got := range resultOf(t, "sort", ".txt") {
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q\nwant %q", engine, got, want)
		}
	}
}
