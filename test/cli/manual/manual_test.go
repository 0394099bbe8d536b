// Package manual runs the commands and the code of the README, the tutorial and some guides.
package manual

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"fletch/internal/base/sys/platform"
	"fletch/test/harness"
	"fletch/test/internal/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }

// codeBlocks returns the fenced blocks of a page: the language at index 1, and the text at index 2.
func codeBlocks(t *testing.T, page string) [][]string {
	t.Helper()
	text, err := os.ReadFile("../../../" + page)
	harness.Must(t, err)
	return regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```$").FindAllStringSubmatch(string(text), -1)
}

// TestReadme runs the README's commands with another output directory. TestMain stands in for the installation.
func TestReadme(t *testing.T) {
	t.Parallel()
	r := newReader(t)
	r.dir = "../../.."
	installation := regexp.MustCompile(`(?m)^(make|export) .*\n`)
	var printed string
	for _, block := range codeBlocks(t, "README.md") {
		if block[1] == "sh" {
			printed += r.run(strings.ReplaceAll(installation.ReplaceAllString(block[2], ""), "/tmp/", "~/"))
		}
	}
	if !strings.Contains(printed, "\nsheet these\n") {
		t.Errorf("the commands print no anagrams:\n%s", printed)
	}
	r.run("test -f ~/myjob/main.go\n")
	if counts := r.run("cat ~/counts-cluster/part-*\n"); !strings.Contains(counts, "\nthe,369\n") {
		t.Errorf("wrong counts:\n%s", counts)
	}
}

// TestTutorial follows the tutorial from its first code block to its last, as a reader does.
func TestTutorial(t *testing.T) {
	t.Parallel()
	blocks := codeBlocks(t, "docs/tutorial.md")
	if len(blocks) < 2 || !strings.HasPrefix(blocks[0][2], "make install ") {
		t.Fatal("the tutorial does not begin with the installation, which TestMain stands in for")
	}
	r := newReader(t)
	var printed string
	for _, block := range blocks[1:] {
		switch language, text := block[1], block[2]; language {
		case "sh":
			if !platform.Linux && strings.HasPrefix(text, "fletch cluster up\n") { // on macOS, the tutorial ends here
				if refusal := r.run("! fletch cluster up 2>&1\n"); !strings.Contains(refusal, "needs Linux") {
					t.Errorf("fletch cluster up prints %q", refusal)
				}
				return
			}
			printed = r.run(text)
		case "text":
			if !strings.Contains(printed+"\n", text+"\n") {
				t.Fatalf("the tutorial shows\n%s\nbut its commands print\n%s", text, printed)
			}
		case "go":
			r.declare(text)
		case "diff":
			r.patch(text)
		default:
			t.Fatalf("a block in the language %q is not checked:\n%s", language, text)
		}
	}
}
