package connector_test

import (
	"os"
	"strings"
	"testing"
)

// TestGuide checks that the guide quotes the examples, which pass the conformance test.
func TestGuide(t *testing.T) {
	read := func(name string) string {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	page := read("../docs/guide/connectors.md")
	for heading, file := range map[string]string{
		"A source":                 "example_source_test.go",
		"A source with a position": "example_position_test.go",
		"A sink":                   "example_sink_test.go",
		"State":                    "example_state_test.go",
		"Test it":                  "example_conformance_test.go",
	} {
		_, section, _ := strings.Cut(page, "\n## "+heading+"\n")
		_, block, _ := strings.Cut(section, "\n```go\n")
		if block, _, _ = strings.Cut(block, "```"); block == "" || !strings.Contains(read(file), block) {
			t.Errorf("the code under %q is not in %s", heading, file)
		}
	}
}
