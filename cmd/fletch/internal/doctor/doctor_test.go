package doctor

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestGo checks the findings for go tools that can't build jobs.
func TestGo(t *testing.T) {
	modules := t.TempDir()
	for name, test := range map[string]struct {
		output string // what go env prints
		level  Level
		text   string
	}{
		"good":               {"go1.27.8\nauto\n" + modules, OK, "go1.27.8 at "},
		"old":                {"go1.26.1\nlocal\n" + modules, Fail, "is go1.26.1, but jobs need go1.27: install it, or set GOTOOLCHAIN=auto"},
		"old, but can fetch": {"go1.26.1\nauto\n" + modules, OK, "go1.26.1 at "},
		"no modules":         {"go1.27.8\nauto\n/proc/modules/none", Warn, "can't store more modules in /proc/modules/none"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, "go"), []byte("#!/bin/sh\ncat <<EOF\n"+test.output+"\nEOF\n"), 0o755); err != nil {
				t.Fatal(err)
			}
			t.Setenv("PATH", dir+":/usr/bin:/bin")
			if level, text := goTool(t.Context()); level != test.level || !strings.Contains(text, test.text) {
				t.Errorf("%s: %s, want %s: %s", level, text, test.level, test.text)
			}
		})
	}
}

// TestJobs checks the finding about the sandbox and the memory limit.
func TestJobs(t *testing.T) {
	for _, test := range []struct {
		landlock string
		refused  error
		groups   bool
		level    Level
		text     string
	}{
		{"", errors.New("no namespaces"), true, Warn, "could read the cluster's secret and the data of other jobs: no namespaces"},
		{"it hides less", nil, true, Warn, "uses Landlock: it hides less"},
		{"", nil, false, OK, "looks at their memory ten times a second"},
		{"", nil, true, OK, "the kernel limits their memory"},
	} {
		if level, text := jobs(func() (string, error) { return test.landlock, test.refused }, test.groups)(t.Context()); level != test.level || !strings.Contains(text, test.text) {
			t.Errorf("%s: %s, want %s: %s", level, text, test.level, test.text)
		}
	}
}
