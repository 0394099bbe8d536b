package pathname_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/plan"
)

// TestAbsoluteInputs lists relative patterns in a directory whose name looks like a glob. Their absolute forms must
// find the same files from elsewhere.
func TestAbsoluteInputs(t *testing.T) {
	top, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(top, `a[b]{c}*?`, "work")
	for _, name := range []string{"one.txt", "two.txt", "[x].txt", "../up.txt", "sub/three.txt"} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte("x"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(dir)
	patterns := []string{"one.txt", "*.txt", "[x].txt", "../*.txt", "sub", "s*/../*.txt", "**/*.txt", "./{one,two}.txt", "."}
	graph := &plan.Graph{Nodes: []plan.Node{{Source: &plan.Input{Patterns: patterns}}}}
	given := graph.Nodes[0].Source
	found := make([][]string, len(patterns))
	for i, p := range patterns {
		found[i] = list(t, p, dir)
	}
	if err := pathname.AbsoluteInputs(graph); err != nil {
		t.Fatal(err)
	}
	t.Chdir(top)
	for i, p := range graph.Nodes[0].Source.Patterns {
		if given.Patterns[i] != patterns[i] {
			t.Errorf("the job's own pattern became %s", given.Patterns[i])
		}
		have := list(t, p, "/")
		if len(have) == 0 || len(have) != len(found[i]) {
			t.Fatalf("%s: %v by %s, %v by %s", patterns[i], have, p, found[i], patterns[i])
		}
		for k := range have {
			if have[k] != found[i][k] {
				t.Errorf("%s: %s by %s, %s before", patterns[i], have[k], p, found[i][k])
			}
		}
	}
}

// list returns the files of a pattern's splits, as absolute paths.
func list(t *testing.T, pattern, dir string) (paths []string) {
	t.Helper()
	splits, err := listing.Splits(t.Context(), []string{pattern})
	if err != nil {
		t.Fatalf("%s: %v", pattern, err)
	}
	for _, s := range splits {
		for _, f := range s.Files {
			path := f.Path
			if !filepath.IsAbs(path) {
				path = filepath.Join(dir, path)
			}
			paths = append(paths, path)
		}
	}
	return paths
}

func TestAbsoluteLeavesAlone(t *testing.T) {
	t.Chdir(t.TempDir())
	names := []string{"/a/*.txt", "s3://bucket/*.txt", "file:///a", ""}
	graph := &plan.Graph{Nodes: []plan.Node{
		{Source: &plan.Input{Patterns: names}},
		{Sink: &plan.Location{Path: "mem:x"}}, {Sink: &plan.Location{Path: "s3://b/x"}}, {Sink: &plan.Location{Path: "/a/b"}},
	}}
	if err := pathname.AbsoluteInputs(graph); err != nil {
		t.Fatal(err)
	}
	if err := pathname.AbsoluteOutputs(graph); err != nil {
		t.Fatal(err)
	}
	for i, p := range graph.Nodes[0].Source.Patterns {
		if p != names[i] {
			t.Errorf("%q became %q", names[i], p)
		}
	}
	for i, want := range []string{"mem:x", "s3://b/x", "/a/b"} {
		if have := graph.Nodes[i+1].Sink.Path; have != want {
			t.Errorf("%s became %s", want, have)
		}
	}
}

// TestHome tests names in which the shell should have expanded ~, and the right names for a directory named ~.
func TestHome(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	if err := os.Mkdir("~", 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile("~/in", []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	source := func(name string) *plan.Graph {
		return &plan.Graph{Nodes: []plan.Node{{Source: &plan.Input{Patterns: []string{name}}}}}
	}
	sink := func(name string) *plan.Graph {
		return &plan.Graph{Nodes: []plan.Node{{Sink: &plan.Location{Path: name}}}}
	}
	_, listing := listing.Splits(t.Context(), []string{"~/in"})
	for what, err := range map[string]error{
		"--input ~/in, ":   pathname.AbsoluteInputs(source("~/in")),
		"--input=$HOME/in": listing,
		"--output ~/out, ": pathname.AbsoluteOutputs(sink("~/out")),
	} {
		if err == nil || !strings.Contains(err.Error(), what) {
			t.Errorf("error %v, want one with %s", err, what)
		}
	}
	if err := pathname.AbsoluteOutputs(sink("./~/out")); err != nil {
		t.Error(err)
	}
	if found := list(t, "./~/in", dir); len(found) != 1 {
		t.Errorf("./~/in finds %v", found)
	}
	if err := pathname.AbsoluteInputs(source("./~/in")); err != nil {
		t.Error(err)
	}
}

// TestJoinedURL names objects as a job does that passes its arguments through filepath.Join.
func TestJoinedURL(t *testing.T) {
	name := filepath.Join("s3://bucket/dir", "totals")
	_, listing := listing.Splits(t.Context(), []string{name})
	for _, err := range []error{
		listing,
		pathname.AbsoluteInputs(&plan.Graph{Nodes: []plan.Node{{Source: &plan.Input{Patterns: []string{name}}}}}),
		pathname.AbsoluteOutputs(&plan.Graph{Nodes: []plan.Node{{Sink: &plan.Location{Path: name}}}}),
	} {
		if err == nil || !strings.Contains(err.Error(), "needs two slashes, s3://. If the job makes it with filepath.Join") {
			t.Errorf("the error is %v", err)
		}
	}
	for _, path := range []string{"./" + name, "c:/out", "s3://bucket/out"} {
		if err := pathname.AbsoluteOutputs(&plan.Graph{Nodes: []plan.Node{{Sink: &plan.Location{Path: path}}}}); err != nil {
			t.Error(err)
		}
	}
}
