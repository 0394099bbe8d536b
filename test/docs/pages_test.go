// Package docs checks the manual against itself and against the source: links, the index, its length, and the Go names that it uses.
// The code of the tutorial runs in test/cli/manual, and that of the cookbook in examples/cookbook.
package docs

import (
	"os"
	"os/exec"
	"path"
	"regexp"
	"strings"
	"testing"
)

const repository = "../.."

var (
	fenced = regexp.MustCompile("(?ms)^ *```.*?^ *```$")
	inline = regexp.MustCompile("``.+?``|`[^`]+`")
	link   = regexp.MustCompile(`\]\(([^)\s]+)\)|<img [^>]*src="([^"]+)"`)
)

// files returns the contents of the tracked files that match Git pathspecs, by their paths in the repository.
func files(t *testing.T, pathspecs ...string) map[string]string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "git", append([]string{"-C", repository, "ls-files", "-z", "--"}, pathspecs...)...).Output()
	if err != nil || len(out) == 0 {
		t.Fatalf("git lists no files for %q: %v", pathspecs, err)
	}
	contents := map[string]string{}
	for name := range strings.SplitSeq(strings.TrimSuffix(string(out), "\x00"), "\x00") {
		text, err := os.ReadFile(path.Join(repository, name))
		if err != nil {
			t.Fatal(err)
		}
		contents[name] = string(text)
	}
	return contents
}

// target is a file of the repository, with an optional heading.
type target struct{ file, anchor string }

// links returns the targets within the repository that a page's text links to.
func links(page, text string) (targets []target) {
	prose := inline.ReplaceAllString(fenced.ReplaceAllString(text, ""), "")
	for _, m := range link.FindAllStringSubmatch(prose, -1) {
		switch file, anchor, _ := strings.Cut(m[1]+m[2], "#"); {
		case file == "":
			targets = append(targets, target{page, anchor})
		case !strings.Contains(file, "://"):
			targets = append(targets, target{path.Join(path.Dir(page), file), anchor})
		}
	}
	return targets
}

// countWords counts the words of the files that match Git pathspecs.
func countWords(t *testing.T, pathspecs ...string) (words int) {
	t.Helper()
	for _, text := range files(t, pathspecs...) {
		words += len(strings.Fields(text))
	}
	return words
}

// TestManualIsShort counts what users read, without the tables that are generated or checked against the code.
func TestManualIsShort(t *testing.T) {
	const limit = 45_000
	words := countWords(t, "README.md", "docs/README.md", "docs/tutorial.md", "docs/cookbook.md", "docs/guide", "docs/reference",
		":!docs/reference/settings.md", ":!docs/reference/json-output.md")
	if words > limit {
		t.Errorf("the manual has %d words, more than %d: move options and corner cases to doc comments", words, limit)
	}
}

func TestTopicsHaveOnePage(t *testing.T) {
	guides := files(t, "docs/guide")
	for page := range files(t, "docs/reference") {
		if guide := "docs/guide/" + path.Base(page); guides[guide] != "" {
			t.Errorf("merge %s into %s", page, guide)
		}
	}
}

func TestFormatsAreShort(t *testing.T) {
	const dir, limit = "docs/format", 15_000
	if words := countWords(t, dir); words > limit {
		t.Errorf("%s has %d words, more than %d: keep bytes and invariants, and explain the rest in the code", dir, words, limit)
	}
}

func TestRunsAreShort(t *testing.T) {
	const limit = 4_500
	words := countWords(t, "docs/guide/runs.md", "docs/internals/runs.md")
	if words > limit {
		t.Errorf("the pages on runs have %d words, more than %d: let the stops explain the corner cases", words, limit)
	}
}

func TestBenchmarksAreShort(t *testing.T) {
	const page, limit = "docs/benchmarks.md", 2_000
	if words := countWords(t, page); words > limit {
		t.Errorf("%s has %d words, more than %d: leave details to the output of make bench", page, words, limit)
	}
}

func TestIndexIsComplete(t *testing.T) {
	pages := files(t, "docs/*.md", "examples/*.md")
	for index, text := range files(t, "docs/README.md", "docs/format/README.md", "examples/README.md") {
		delete(pages, index)
		for _, to := range links(index, text) {
			delete(pages, to.file)
			delete(pages, to.file+"/README.md") // a link to its directory
		}
	}
	for page := range pages {
		t.Errorf("no index lists %s", page)
	}
}
