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
	for _, quote := range []struct{ heading, file string }{
		{"A source", "example_source_test.go"},
		{"A sink", "example_sink_test.go"},
		{"Test it", "example_conformance_test.go"},
		{"Sources with a position", "example_position_test.go"},
		{"Sinks with state", "example_state_test.go"},
	} {
		_, section, _ := strings.Cut(read("../docs/guide/connectors.md"), "\n## "+quote.heading+"\n")
		_, block, _ := strings.Cut(section, "\n```go\n")
		if block, _, _ = strings.Cut(block, "```"); block == "" || !strings.Contains(read(quote.file), block) {
			t.Errorf("the code under %q in the guide is not in %s", quote.heading, quote.file)
		}
	}
}
