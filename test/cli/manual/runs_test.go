package manual

import (
	"regexp"
	"strings"
	"testing"
)

var stoppingCommand = regexp.MustCompile(`(?m)^fletch run (.*?) +# stops.*$`)

// TestRunsGuide runs the commands of the guide to runs on its program.
func TestRunsGuide(t *testing.T) {
	t.Parallel()
	blocks := codeBlocks(t, "docs/guide/runs.md")
	r := newReader(t)
	r.run("fletch init nightly\ncd nightly\nrm main_test.go\n")
	r.edit("main.go", func(string) string { return blocks[0][2] })
	for _, block := range blocks {
		if block[1] != "sh" {
			continue
		}
		r.run(stoppingCommand.ReplaceAllString(block[2], `(fletch run --json $1 || true) | grep '"stopped": *true'`))
	}
	rows := r.run("fletch head --json lake\n")
	hasAll := strings.Contains(rows, `"Monday, corrected"`) && strings.Contains(rows, `"Tuesday"`)
	if !hasAll || strings.Count(rows, "\n") != 2 {
		t.Errorf("the output has the wrong rows:\n%s", rows)
	}
}
