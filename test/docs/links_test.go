package docs

import (
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

var (
	heading     = regexp.MustCompile(`(?m)^#+ (.*)$`)
	punctuation = regexp.MustCompile(`[^\pL\pN _-]`)
	mention     = regexp.MustCompile(`(docs/[\w/-]+\.md)(?:#([\w-]+))?`)
)

func TestLinks(t *testing.T) {
	for page, text := range files(t, "*.md") {
		for _, to := range links(page, text) {
			checkTarget(t, page, to)
		}
	}
}

// TestMentions checks the pages that comments, messages and configuration files refer to.
func TestMentions(t *testing.T) {
	for file, text := range files(t, "*.go", "*.proto", "*.js", "*.py", "*.sh", "*.tmpl", "packaging") {
		for _, m := range mention.FindAllStringSubmatch(text, -1) {
			checkTarget(t, file, target{m[1], m[2]})
		}
	}
}

func checkTarget(t *testing.T, from string, to target) {
	t.Helper()
	name := path.Join(repository, to.file)
	if _, err := os.Stat(name); err != nil {
		t.Errorf("%s refers to %s, which does not exist", from, to.file)
		return
	}
	if to.anchor == "" {
		return
	}
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range heading.FindAllStringSubmatch(fenced.ReplaceAllString(string(text), ""), -1) {
		if anchor(m[1]) == to.anchor {
			return
		}
	}
	t.Errorf("%s refers to %s, which has no heading #%s", from, to.file, to.anchor)
}

// anchor returns the fragment that GitHub gives a heading.
func anchor(title string) string {
	return strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(title), ""), " ", "-")
}
