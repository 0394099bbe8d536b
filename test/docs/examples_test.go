package docs

import (
	"regexp"
	"testing"
)

var internalImport = regexp.MustCompile(`"fletch/(\w+/)*internal/[^"]*"`)

// Users copy these examples into their own modules.
func TestExamplesImportOnlyPublicPackages(t *testing.T) {
	for name, text := range files(t, "*/example_test.go", ":!*internal/*") {
		for _, path := range internalImport.FindAllString(text, -1) {
			t.Errorf("%s imports %s, which a user's module can't", name, path)
		}
	}
}
