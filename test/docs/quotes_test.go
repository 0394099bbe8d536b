package docs

import (
	"regexp"
	"strings"
	"testing"
)

var goBlock = regexp.MustCompile("(?ms)^```go\n(.*?)^```$")

// TestQuotes checks that the Go code of some pages is that of tested programs.
func TestQuotes(t *testing.T) {
	unindented := strings.NewReplacer("\t", "")
	for page, source := range map[string]string{
		"README.md":               "examples/anagrams/main.go",
		"docs/guide/mapreduce.md": "engine/example_mapreduce_test.go",
	} {
		texts := files(t, page, source)
		blocks := goBlock.FindAllStringSubmatch(texts[page], -1)
		if len(blocks) == 0 {
			t.Errorf("%s has no Go code", page)
		}
		for _, block := range blocks {
			if !strings.Contains(unindented.Replace(texts[source]), unindented.Replace(block[1])) {
				t.Errorf("%s quotes code that is not in %s:\n%s", page, source, block[1])
			}
		}
	}
}
