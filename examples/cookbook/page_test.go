// Package cookbook holds the recipes of docs/cookbook.md, as examples that go test runs.
package cookbook

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	exampleFunc = regexp.MustCompile(`(?ms)^func (Example\w*)\(\) \{\n(.*?)^\}`)
	// The page leaves out an example's setup, which ends at the first blank line.
	recipeAndOutput = regexp.MustCompile(`(?s)\n\n(.*)\t// (?:Output|Unordered output):\n(.*)`)
	indentation     = regexp.MustCompile(`(?m)^\t`)
	fencedBlock     = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```")
)

// TestPage checks that the page quotes every example with its output, and has no other Go code or output.
func TestPage(t *testing.T) {
	page, code := read(t, "../../docs/cookbook.md"), read(t, "*_test.go")
	for _, example := range exampleFunc.FindAllStringSubmatch(code, -1) {
		name, parts := example[1], recipeAndOutput.FindStringSubmatch(example[2])
		if parts == nil {
			t.Errorf("%s needs a setup, a blank line, a recipe and its output", name)
			continue
		}
		recipe, output := indentation.ReplaceAllString(parts[1], ""), strings.ReplaceAll(parts[2], "\t// ", "")
		quote := "```go\n" + recipe + "```\n\n```text\n" + output + "```\n"
		before, after, found := strings.Cut(page, quote)
		if !found {
			t.Errorf("the page lacks %s:\n%s", name, quote)
		}
		page = before + after
	}
	for _, block := range fencedBlock.FindAllStringSubmatch(page, -1) {
		language, text := block[1], block[2]
		declaration := language == "go" && strings.Contains(code, "\n\n"+text+"\n")
		if language != "sql" && !declaration {
			t.Errorf("this block of the page is not from an example:\n%s", block[0])
		}
	}
}

// read concatenates the files that match a pattern.
func read(t *testing.T, pattern string) string {
	t.Helper()
	names, err := filepath.Glob(pattern)
	if err != nil || len(names) == 0 {
		t.Fatalf("no files match %s (error: %v)", pattern, err)
	}
	var all []byte
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, text...)
	}
	return string(all)
}
