package connector_test

import (
	"os"
	"strings"
	"testing"
)

// TestGuide checks that the guide and the reference quote the examples, which pass the conformance test.
func TestGuide(t *testing.T) {
	read := func(name string) string {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	for _, quote := range []struct{ dir, heading, file string }{
		{"guide", "A source", "example_source_test.go"},
		{"guide", "A sink", "example_sink_test.go"},
		{"guide", "Test it", "example_conformance_test.go"},
		{"reference", "Sources with a position", "example_position_test.go"},
		{"reference", "Sinks with state", "example_state_test.go"},
	} {
		_, section, _ := strings.Cut(read("../docs/"+quote.dir+"/connectors.md"), "\n## "+quote.heading+"\n")
		_, block, _ := strings.Cut(section, "\n```go\n")
		if block, _, _ = strings.Cut(block, "```"); block == "" || !strings.Contains(read(quote.file), block) {
			t.Errorf("the code under %q in the %s is not in %s", quote.heading, quote.dir, quote.file)
		}
	}
}
