package scaffold

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/cmd/fletch/internal/inspect"
	"fletch/cmd/fletch/internal/source"
)

var update = flag.Bool("update", false, "write the go.mod and go.sum of new jobs again, after Fletch's own go.mod has changed")

// TestTidy checks that go mod tidy leaves a new job's module as it is.
func TestTidy(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "traffic")
	if _, err := Job(t.Context(), dir, "", nil); err != nil {
		t.Fatal(err)
	}
	tool, err := source.FindTool()
	if err != nil {
		t.Fatal(err)
	}
	before := map[string]string{"go.mod": "", "go.sum": ""}
	for name := range before {
		before[name] = read(t, filepath.Join(dir, name))
	}
	if _, err := tool.Run(t.Context(), dir, "mod", "tidy"); err != nil {
		t.Fatal(err)
	}
	for name, text := range before {
		after := read(t, filepath.Join(dir, name))
		if after == text {
			continue
		}
		t.Errorf("go mod tidy changes %s of a new job: run go test ./cmd/fletch/internal/scaffold -update", name)
		if *update {
			name = strings.Replace(name, "go.mod", "go.mod.tmpl", 1)
			after = strings.NewReplacer(
				"module traffic\n", "module {{.Module}}\n",
				"fletch => ./"+sourcesDir, "fletch => {{.Replacement}}",
				"fletch "+thisVersion, "fletch {{.Version}}",
			).Replace(after)
			if err := os.WriteFile(filepath.Join("job", name), []byte(after), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestURLIsRequired(t *testing.T) {
	from, err := inspect.Open(t.Context(), "../../../../examples/lakehouse/orders", inspect.Config{})
	if err != nil {
		t.Fatal(err)
	}
	from.Pattern = "s3://lake/orders" // Job only prints it
	dir := filepath.Join(t.TempDir(), "orders")
	if _, err := Job(t.Context(), dir, "", from); err != nil {
		t.Fatal(err)
	}
	if code := read(t, filepath.Join(dir, "main.go")); !strings.Contains(code, `"--input is required"`) || !strings.Contains(code, `"errors"`) {
		t.Errorf("main.go is\n%s", code)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestVendor takes a job of an earlier release, whose go.mod names a directory of another machine, and a module without Fletch.
func TestVendor(t *testing.T) {
	for name, mod := range map[string]string{
		"elsewhere": "module traffic\n\ngo 1.26\n\nrequire fletch v0.0.0\n\nreplace fletch => /home/ann/fletch\n",
		"new":       "module traffic\n\ngo 1.26\n",
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			t.Chdir(dir)
			main := "package main\n\nimport \"fletch/engine\"\n\nfunc main() { engine.NewJob(\"a\") }\n"
			stale := filepath.Join(dir, sourcesDir, "engine", "stale.go")
			for path, text := range map[string]string{filepath.Join(dir, "go.mod"): mod, filepath.Join(dir, "main.go"): main, stale: "package engine\n"} {
				if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			if _, _, err := Vendor(t.Context(), false); err != nil {
				t.Fatal(err)
			}
			if text := read(t, filepath.Join(dir, "go.mod")); !strings.Contains(text, "replace fletch => ./"+sourcesDir+"\n") || strings.Contains(text, "/home/ann") {
				t.Errorf("go.mod is\n%s", text)
			}
			tool, err := source.FindTool()
			if err != nil {
				t.Fatal(err)
			}
			if _, err := tool.Run(t.Context(), dir, "list", "-deps", "."); err != nil {
				t.Error(err)
			}
			if _, err := os.Stat(stale); err == nil {
				t.Error("a file of the earlier sources is left")
			}
		})
	}
	t.Chdir(t.TempDir())
	if _, _, err := Vendor(t.Context(), false); err == nil || !strings.Contains(err.Error(), "there is no go.mod here") {
		t.Errorf("without a module: %v", err)
	}
}
