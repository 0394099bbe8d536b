package docs

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestLongTestsExist checks the patterns in test/long.txt. CI runs all tests, so nothing else would notice a broken one.
func TestLongTestsExist(t *testing.T) {
	var tests []string
	declaration := regexp.MustCompile(`(?m)^func (Test\w+)`)
	for _, source := range files(t, "*_test.go") {
		for _, match := range declaration.FindAllStringSubmatch(source, -1) {
			tests = append(tests, match[1])
		}
	}
	for line := range strings.SplitSeq(files(t, "test/long.txt")["test/long.txt"], "\n") {
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		if _, err := regexp.Compile(line); err != nil {
			t.Fatal(err)
		}
		name, _, _ := strings.Cut(line, "/")
		if !slices.ContainsFunc(tests, regexp.MustCompile("^"+name+"$").MatchString) {
			t.Errorf("test/long.txt: %s matches no test", line)
		}
	}
}
