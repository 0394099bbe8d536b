//go:build integration

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"fletch/examples/internal/exampletest"
	"fletch/local"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const input = "../wordcount/texts/*.txt"

// TestCounts compares the job with a map that counts the same words. A word that reached two reducers would have two lines.
func TestCounts(t *testing.T) {
	names, err := filepath.Glob(input)
	if err != nil || len(names) < 2 {
		t.Fatalf("texts %v, %v", names, err)
	}
	counts := map[string]int{}
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for word := range strings.FieldsSeq(string(text)) {
			counts[word]++
		}
	}
	var want []string
	for word, n := range counts {
		want = append(want, fmt.Sprintf("%s\t%d\n", word, n))
	}
	slices.Sort(want)
	for _, partitions := range []int{1, 3} {
		files := exampletest.Run(t, Job, local.Config{Partitions: partitions}, "--input", input)
		if got := slices.Sorted(strings.Lines(files.Text("out"))); len(files) != partitions || !slices.Equal(got, want) {
			t.Errorf("%d partitions: %d parts with %d lines, want %d lines", partitions, len(files), len(got), len(want))
		}
		for name, part := range files {
			if !slices.IsSorted(slices.Collect(strings.Lines(string(part)))) {
				t.Errorf("%s is not sorted", name)
			}
		}
	}
}

func TestTraceback(t *testing.T) {
	_, err := exampletest.TryRun(t, Job, local.Config{}, "--input", input, "--mapper", "reducer.py")
	if err == nil || !strings.Contains(err.Error(), "ValueError") {
		t.Errorf("error %v", err)
	}
}

func TestStrayArgument(t *testing.T) { exampletest.Stray(t, Job) }
