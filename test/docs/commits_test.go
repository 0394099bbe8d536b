package docs

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	namedCommit = regexp.MustCompile("(?i)\\bcommits?\\s+`?([0-9a-f]{7,40})\\b")
	hexadecimal = regexp.MustCompile(`\b[0-9a-f]{7,40}\b`)
)

// TestNoCommits keeps history out of the manual. Only the table of stored formats needs commits.
func TestNoCommits(t *testing.T) {
	const table = "docs/format/README.md"
	for page, text := range files(t, "*.md", ":!"+table) {
		for _, commit := range citedCommits(text) {
			t.Errorf("%s cites commit %s: state the present, or link to %s#versions", page, commit, table)
		}
	}
}

func TestCitedCommits(t *testing.T) {
	for text, want := range map[string][]string{
		"Format 1 (1ee1913) and format 2 (45d780b3).":      {"1ee1913", "45d780b3"},
		"Since commit\n44613757, and Commit `fd25d77a`.":   {"44613757", "fd25d77a"},
		"It defaced 1000000 rows of `counts-e1d3078851-3`": nil,
		"```\nfletch-checkpoint 0001 5d1a7c03\n```":        nil,
	} {
		if got := citedCommits(text); !slices.Equal(got, want) {
			t.Errorf("%q cites %q, want %q", text, got, want)
		}
	}
}

// citedCommits returns the hashes that a page calls commits, and all others outside code, where examples have IDs.
func citedCommits(text string) (commits []string) {
	for _, m := range namedCommit.FindAllStringSubmatch(text, -1) {
		commits = append(commits, m[1])
	}
	prose := inline.ReplaceAllString(fenced.ReplaceAllString(text, ""), "")
	for _, word := range hexadecimal.FindAllString(prose, -1) {
		isHash := strings.ContainsAny(word, "0123456789") && strings.ContainsAny(word, "abcdef")
		if isHash {
			commits = append(commits, word)
		}
	}
	slices.Sort(commits)
	return slices.Compact(commits)
}
