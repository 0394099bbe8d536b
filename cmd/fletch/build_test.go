package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/cmd/fletch/internal/build"
	"fletch/cmd/fletch/internal/scaffold"
)

// A vendor directory in the current directory does not concern a job in another module. Errors must not mention it.
func TestUnrelatedVendorDir(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir("vendor", 0o755); err != nil {
		t.Fatal(err)
	}
	if _, err := scaffold.Job(t.Context(), "traffic", "", nil); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join("traffic", "broken.go"), []byte("package main\n\nimport _ \"fletch/nowhere\"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	_, err := build.Build(t.Context(), build.Config{Package: "./traffic", Dir: t.TempDir(), Log: io.Discard})
	if err == nil || !strings.Contains(err.Error(), "fletch/nowhere") || strings.Contains(err.Error(), "vendor") {
		t.Errorf("error %v, want only one about the missing package", err)
	}
}
