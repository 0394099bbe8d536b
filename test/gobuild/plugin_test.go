package gobuild

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// sources are a job, a package of its module, and a module that replaces a published one.
var sources = map[string]string{
	"go.mod":          "module job\ngo 1.26\nrequire engine v0.0.0\nreplace engine => ./engine\n",
	"main.go":         "package main\nimport _ \"job/lib\"\n",
	"lib/lib.go":      "package lib\nimport (_ \"embed\"; _ \"engine\")\n//go:embed text\nvar a string\n",
	"lib/text":        "",
	"lib/lib_test.go": "package lib\n",
	"engine/go.mod":   "module engine\n",
	"engine/run.go":   "package engine\n",
}

func newClone(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	for name, content := range sources {
		must(t, os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o700))
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	return dir
}

func edit(dir, name string) error {
	return os.WriteFile(filepath.Join(dir, name), []byte(sources[name]+"// edited\n"), 0o600)
}

func program(t *testing.T, content string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "fletch")
	must(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

// expectPlugin asks for a plugin whose content is fresh if it has to be built.
func expectPlugin(t *testing.T, dir, builder, fresh, want string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "job.so")
	must(t, Plugin(dir, path, program(t, builder), func() error { return os.WriteFile(path, []byte(fresh), 0o600) }))
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("got the plugin %q (%v), want %q", got, err, want)
	}
}

func TestPluginIsRebuiltOnlyAfterAChange(t *testing.T) {
	cache, dir := t.TempDir(), newClone(t)
	t.Setenv("XDG_CACHE_HOME", cache)
	expectPlugin(t, dir, "a", "first", "first")
	expectPlugin(t, newClone(t), "a", "another clone", "first")
	must(t, edit(dir, "lib/lib_test.go"))
	expectPlugin(t, dir, "a", "another test", "first")

	expectPlugin(t, dir, "b", "another builder", "another builder")
	for _, name := range []string{"main.go", "lib/lib.go", "lib/text", "engine/run.go"} {
		must(t, edit(dir, name))
		expectPlugin(t, dir, "b", name, name)
	}
	upgraded := strings.Replace(sources["go.mod"], "v0.0.0", "v0.1.0", 1)
	must(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte(upgraded), 0o600))
	expectPlugin(t, dir, "b", "another version", "another version")

	if kept, err := filepath.Glob(cache + "/*/plugins/job/*"); err != nil || len(kept) != 1 {
		t.Errorf("the cache has %q (%v), want only the latest plugin", kept, err)
	}
}

func TestDoubtfulPluginIsNotKept(t *testing.T) {
	errBuild := errors.New("the build failed")
	for name, test := range map[string]struct {
		during func(dir string) error
		want   error
	}{
		"failed": {func(string) error { return errBuild }, errBuild},
		"edited": {func(dir string) error { return edit(dir, "main.go") }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("XDG_CACHE_HOME", t.TempDir())
			dir, path := newClone(t), filepath.Join(t.TempDir(), "job.so")
			err := Plugin(dir, path, program(t, "a"), func() error {
				return errors.Join(os.WriteFile(path, []byte(name), 0o600), test.during(dir))
			})
			if !errors.Is(err, test.want) {
				t.Errorf("got %v, want %v", err, test.want)
			}
			expectPlugin(t, newClone(t), "a", "second", "second")
		})
	}
}
